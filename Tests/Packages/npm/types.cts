// Only compiled: the declarations as a CommonJS module sees them.
import firetower = require("firetower");

export const url: Promise<string> = firetower.start().then((network) => network.url);
