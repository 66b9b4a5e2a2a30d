import BackupStorage
import Domain
import Driver
import Host
import PostgreSQL
import Synchronization

/// Finds the usable files in a directory or prefix of archived WAL. It reads the history files and a few segments.
final class WALReader: Sendable {
    private struct Sample {
        var header: WALHeader?
        var isComplete: Bool
    }

    private let samples: Mutex<[StoredFile: Sample]> = Mutex([:])
    private let histories: Mutex<[StoredFile: TimelineHistory]> = Mutex([:])

    func read(_ files: [StoredFile], with reader: ContentReader) async throws(BackupFault) -> ArchivedWAL {
        var wal = ArchivedWAL()
        var segments: [(name: WALFileName, file: StoredFile)] = []
        var strangers: [StoredFile] = []
        var unread: [Int: String] = [:]
        for file in files.sorted(by: { $0.name < $1.name }) {
            guard let name = WALFileName(file.name) else {
                wal.noteIfPartial(file.name)
                if !WALFileName.isAuxiliary(file.name) { strangers.append(file) }
                continue
            }
            wal.newestTimeline = max(wal.newestTimeline, name.timeline)
            if name.isSegment {
                if file.bytes > 0, segments.last?.name.stem != name.stem { segments.append((name, file)) }
            } else if wal.histories[name.timeline] == nil {
                do throws(BackupFault) { wal.histories[name.timeline] = (file, try await history(file, reader)) } catch
                {
                    unread[name.timeline] = error.message
                }
            }
        }
        let stems: Set<String> = Set(segments.map(\.name.stem))
        wal.defect = segments.last.flatMap { unread[$0.name.timeline] } ?? Self.defect(of: strangers, beside: stems)
        segments = Self.withoutTruncated(segments)
        // The newest shows the format. It may still be on its way into the archive.
        for attempt in 0..<Self.maxAttempts {
            guard let (name, file) = segments.last else { break }
            if name.suffix.isEmpty, file.isFullSize, file.bytes >= segments[0].file.bytes {
                wal.segmentBytes = UInt64(file.bytes)
                break
            }
            var problem: String = "\(file.name) is in no known format"
            do throws(BackupFault) {
                let sample: Sample = try await sample(file, reader)
                if let header = sample.header, sample.isComplete {
                    wal.segmentBytes = header.segmentBytes
                    break
                }
                if !sample.isComplete, attempt < Self.maxAttempts - 1 {
                    wal.omission = "the archived segment \(file.name) is incomplete"
                    segments.removeLast()
                    continue
                }
            } catch {
                guard error.isOurs, SystemTime().instant < reader.deadline else { throw error }
                problem = error.message
            }
            if attempt == 0, segments.count > 1, SystemTime().wall - file.modified < Self.maxArchiving {
                segments.removeLast()
                continue
            }
            wal.defect = problem
            segments.removeLast()
            guard let previous = segments.last?.file, (try? await sample(previous, reader))?.header == nil else {
                continue
            }
            segments.removeAll { $0.name.suffix == name.suffix && !$0.file.isFullSize }
        }
        for (name, file) in segments {
            if let segment = WALArchive.Segment(name.stem, segmentBytes: wal.segmentBytes) {
                wal.segments[segment] = file
            }
        }
        wal.defect = wal.defect.map { "in the WAL archive, \($0)" }
        return wal
    }

    /// Without what another cluster has archived after these backups, which are all of one cluster.
    func part(of whole: ArchivedWAL, continuing bases: [Backup], with reader: ContentReader) async -> ArchivedWAL {
        func system(of segment: WALArchive.Segment) async -> UInt64? {
            guard let file = whole.segments[segment] else { return nil }
            return (try? await sample(file, reader))?.header?.system
        }
        guard let newest = bases.last, let log = newest.log else { return whole }
        let start = WALArchive.Segment(at: log, segmentBytes: whole.segmentBytes)
        var wal: ArchivedWAL = whole
        wal.system = newest.system
        if wal.system == nil { wal.system = await system(of: start) }
        guard let own = wal.system else { return wal }
        let later: [WALArchive.Segment] = whole.segments.keys.filter { $0 >= start }.sorted()
        for (timeline, run) in Dictionary(grouping: later, by: \.timeline).sorted(by: { $0.key < $1.key }) {
            var (low, high): (Int, Int) = (0, run.count - 1)
            guard await system(of: run[high]) ?? own != own else { continue }
            while low < high {
                let middle: Int = (low + high) / 2
                if await system(of: run[middle]) ?? own == own { low = middle + 1 } else { high = middle }
            }
            for segment in run[low...] { wal.segments[segment] = nil }
            if low == 0, timeline > start.timeline { wal.histories[timeline] = nil }
            let name: String = run[low].name(segmentBytes: wal.segmentBytes)
            wal.omission = "the WAL from \(name) on is of another cluster: give each cluster its own archive"
        }
        return wal
    }

    /// A short file between two uncompressed ones was not archived completely.
    private static func withoutTruncated(_ all: [(name: WALFileName, file: StoredFile)]) -> [(
        name: WALFileName, file: StoredFile
    )] {
        all.indices.filter { index in
            guard index > 0, index < all.count - 1, all[index].name.suffix.isEmpty else { return true }
            let (before, after): (StoredFile, StoredFile) = (all[index - 1].file, all[index + 1].file)
            return !before.isFullSize || before.bytes != after.bytes || all[index].file.bytes == before.bytes
        }.map { all[$0] }
    }

    /// Other files matter if they are all that there is, or if they are named after a segment that is not there.
    private static func defect(of strangers: [StoredFile], beside stems: Set<String>) -> String? {
        let newest: String = stems.max() ?? ""
        let stranger: StoredFile? = strangers.suffix(maxStrangers).last { file in
            guard !stems.isEmpty else { return true }
            // It may have a temporary name.
            guard SystemTime().wall - file.modified >= maxArchiving else { return false }
            return file.name.firstMatch(of: /0000[0-9A-F]{20}/).map { String($0.0) > newest } ?? false
        }
        return stranger.map {
            "\($0.name) is not named like a segment: archive each as %f, or with a suffix such as .gz"
        }
    }

    private func sample(_ file: StoredFile, _ reader: ContentReader) async throws(BackupFault) -> Sample {
        if let known = samples.withLock({ $0[file] }) { return known }
        let head: ContentReader.Head = try await reader.head(of: file) { WALHeader($0) != nil }
        var sample = Sample(header: WALHeader(head.bytes), isComplete: head.failure == nil && !head.bytes.isEmpty)
        if let size = sample.header?.segmentBytes {
            if head.layers.isEmpty {
                sample.isComplete = file.bytes == size
            } else if reader.store.isLocal {
                // Unlike an object, a file is visible while it is written.
                let count: ContentReader.Output = try await reader.run(head.layers.pipeline(into: "wc -c"), on: file)
                sample.isComplete = count.failure == nil && count.bytes.elementsEqual("\(size)\n".utf8)
            }
        }
        samples.withLock { [sample] in
            if $0.count >= Self.maxRemembered { $0 = [:] }
            $0[file] = sample
        }
        return sample
    }

    private func history(_ file: StoredFile, _ reader: ContentReader) async throws(BackupFault) -> TimelineHistory {
        if let known = histories.withLock({ $0[file] }) { return known }
        func parse(_ bytes: [UInt8]) -> TimelineHistory { TimelineHistory(String(decoding: bytes, as: UTF8.self)) }
        let history: TimelineHistory = parse(try await reader.head(of: file) { parse($0).last != nil }.bytes)
        guard history.last != nil else {
            throw BackupFault(message: "\(file.name) is in no known format", isOurs: false)
        }
        histories.withLock {
            if $0.count >= Self.maxRemembered { $0 = [:] }
            $0[file] = history
        }
        return history
    }

    /// The longest pause while a segment is written.
    private static let maxArchiving: Duration = .seconds(2)
    private static let maxAttempts: Int = 4
    private static let maxStrangers: Int = 100
    private static let maxRemembered: Int = 1000
}

extension StoredFile {
    /// Whether it has the size of an uncompressed segment.
    var isFullSize: Bool { WALArchive.segmentSizes.contains(bytes) }
}
