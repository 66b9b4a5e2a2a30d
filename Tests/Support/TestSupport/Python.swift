import Foundation

/// Debian's own: another one that comes first in PATH may be a wrapper that takes five times as long to start, and tests start
/// it hundreds of times.
public let python = "/usr/bin/python3"

/// The virtual environment of `deploy/dev/install test`, with the packages that Debian lacks.
package let venvPython = repositoryFile(".build/python/bin/python3").path
