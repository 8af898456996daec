// The parts of Node.js that index.js uses, so that scripts/lint can check it without @types/node. Not in the package.

declare const __dirname: string;

declare module "node:child_process" {
  interface Pipe {
    setEncoding(encoding: "utf8"): this;
    on(event: "data", listener: (text: string) => void): this;
    destroy(): void;
    unref(): void;
  }
  interface ChildProcess {
    stdin: Pipe;
    stdout: Pipe;
    stderr: Pipe;
    on(event: "error", listener: (error: Error) => void): this;
    on(event: "close", listener: (code: number | null, signal: string | null) => void): this;
    kill(signal: string): boolean;
    unref(): void;
  }
  function spawn(command: string, args: string[], options: { detached: boolean }): ChildProcess;
}

declare module "node:fs" {
  function readFileSync(path: string, encoding: "utf8"): string;
}
