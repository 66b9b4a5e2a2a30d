import TestSupport

/// Stories and fingerprints, to be reviewed in diffs.
let golden = Golden()
