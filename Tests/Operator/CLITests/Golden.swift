import TestSupport

/// User-facing output, to be reviewed in diffs.
let golden = Golden(below: "Golden")
