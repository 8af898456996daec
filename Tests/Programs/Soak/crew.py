"""Threads that work beside everything else until they are told that it is over."""

import threading


class Crew:
    def __init__(self, threads):
        self.threads, self.over = threads, threading.Event()

    def start(self):
        for thread in self.threads:
            thread.start()

    def stop(self):
        self.over.set()
        for thread in self.threads:
            if thread.is_alive():
                thread.join()
