// The views of the features.

import "./bridge.js";
import "./child-chains.js";
import "./court.js";
import "./economy.js";
