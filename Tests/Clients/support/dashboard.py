"""What the dashboard's tests share: the dashboard in a browser."""

import json

from nodes import Difference, expect
from support.browser import Browser
from support.paths import REPOSITORY

PICTURES = REPOSITORY / ".build/page"
PROJECTOR, PHONE = (1440, 900), (390, 844)


class Dashboard(Browser):
    """Tests read the `data-` attributes, which hold values, so that the wording can change."""

    def __init__(self):
        super().__init__(*PROJECTOR)

    def open(self, url):
        """Loads the dashboard again. A blank page comes first, so that no check can see the previous one."""
        super().open("about:blank")
        self.wait("a blank page", lambda: self.run("location.href") == "about:blank")
        super().open(url)

    def go(self, path):
        self.run(f"location.hash = {json.dumps('#/' + path)}")

    def attributes(self, selector, name):
        return self.run(f"[...document.querySelectorAll({json.dumps(selector)})].map((e) => e.getAttribute('{name}'))")

    def attribute(self, selector, name):
        return next(iter(self.attributes(selector, name)), None)

    def count(self, selector):
        return len(self.attributes(selector, "id"))

    def find(self, selector):
        """Waits for an element, and returns its text. Both are one step, because the next drawing may remove it."""
        texts = f"[...document.querySelectorAll({json.dumps(selector)})].slice(0, 1).map((e) => e.textContent)"
        return self.wait(selector, lambda: self.run(texts))[0]

    def facts(self, card):
        """The names and values that a card lists."""
        self.find(f"{card} dt")
        return dict(self.run(f"[...document.querySelectorAll('{card} dt')].map((e) => [e.textContent, e.nextSibling.textContent])"))

    def rows(self, card):
        """The text of each cell of a card's table."""
        self.find(f"{card} tbody")
        return self.run(f"[...document.querySelectorAll('{card} tbody tr')].map((r) => [...r.cells].map((c) => c.textContent))")

    def press(self, selector):
        """Waits until a button or link can be clicked, and clicks it."""
        target = json.dumps(f"{selector}:not(:disabled, [aria-busy])")
        click = f"document.querySelector({target})?.dispatchEvent(new MouseEvent('click', {{bubbles: true}}))"
        self.wait(f"{selector} can be clicked", lambda: self.run(click))

    def fill(self, selector, value):
        self.find(selector)
        self.run(f"""{{
            const field = document.querySelector({json.dumps(selector)});
            field.value = {json.dumps(value)};
            for (const type of ['input', 'change']) field.dispatchEvent(new Event(type, {{bubbles: true}}));
        }}""")

    def act(self, action):
        """Clicks the button of an action, and waits until the action has succeeded."""
        self.press(f"button[data-action='{action}']")
        self.wait_for_success(action)

    def wait_for_success(self, action):
        self.find(f".outcome[data-action='{action}']:not(.running)")
        expect(self.count(".outcome.done"), f"{action}: {self.text('.outcome')}")
        self.press(".outcome button")
        self.wait("the result is dismissed", lambda: not self.count(".outcome"))

    def tabs(self):
        """The paths of the tabs that are visible."""
        return self.run("[...document.querySelectorAll('#views a')].filter((e) => e.offsetWidth).map((e) => e.hash.slice(2))")

    def nodes_in(self, state):
        return set(self.attributes(f".node[data-state={state}]", "data-name"))

    def source(self, name):
        return self.run(f"fetch({json.dumps(name)}).then((response) => response.text())")

    def expect_first_screen(self, name):
        """The headline and its advice are visible without scrolling, and nothing is wider than the screen."""
        for (width, height), scheme in [(PHONE, "light"), (PROJECTOR, "dark"), (PROJECTOR, "light")]:
            self.resize(width, height, scheme)
            box = ".topology[viewBox^='-190 ']" if width == PHONE[0] else ".topology:not([viewBox^='-190 '])"
            self.find(box)
            self.run("scrollTo(0, 0)")
            self.picture(PICTURES / f"{name}-{width}-{scheme}.png")
            bottom = self.run("document.querySelector('#headline').getBoundingClientRect().bottom")
            expect(bottom < height, f"{name}, {width} x {height}: the headline ends at {bottom}")
            self.expect_fit(width)

    def expect_fit(self, width):
        cut = self.run(f"""[...document.querySelectorAll('main :is(section, button, select, input), header a')]
            .filter((e) => e.getBoundingClientRect().right > {width}).map((e) => e.id || e.textContent)""")
        expect(not cut, f"these do not fit into {width} pixels: {cut}")

    def check_all(self, network, checks):
        """Runs the checks in turn. A failure saves a screenshot, and reports the network's health."""
        try:
            for check in checks:
                check(self, network)
            self.expect_clean_console()
        except Difference as difference:
            self.picture(PICTURES / f"failure-{check.__name__}.png")
            difference.add_note("\n".join([f"in {check.__name__}", f"status: {network.health()}", *self.complaints]))
            raise

    def expect_clean_console(self):
        # The browser logs each request to a node that is down, and a slow browser does so long afterwards.
        errors = [text for text in self.complaints if "net::ERR_" not in text and "WebSocket connection" not in text]
        expect(not errors, "the console has errors:\n" + "\n".join(errors))


def open_overview(page, network):
    page.open(network.url)
    page.find("#health[data-status=healthy]")
