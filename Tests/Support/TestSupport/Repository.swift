import Foundation

/// A file or folder of the checkout, by its path from the top level.
package func repositoryFile(_ path: String) -> URL {
    URL(filePath: #filePath).appending(path: "../../../..").standardized.appending(path: path)
}
