import Domain
import Synchronization

/// A long report of which only the numbers have been read. A controller that is behind never decodes the reports that
/// a newer one replaces, and its event loops decode none.
package struct EncodedReport: Sendable {
    /// The full report that later ones may refer to.
    final class Base: Sendable {
        let number: ReportNumber
        fileprivate let line: [UInt8]
        /// `nil` until it has been decoded.
        fileprivate let memory = Mutex<ReportMemory?>(nil)

        fileprivate init(number: ReportNumber, line: [UInt8]) { (self.number, self.line) = (number, line) }
    }

    package let process: ProcessNumber
    package let number: ReportNumber
    let base: Base
    private let line: [UInt8]

    /// `nil` unless the line begins as our encoder writes it, and is a long full report or follows one.
    init?(_ line: [UInt8], after last: Base?) {
        guard last != nil || line.count >= Self.minLength else { return nil }
        var rest: ArraySlice<UInt8> = line[...]
        guard rest.take(Array(#"{"report":{"process":""#.utf8)), let process = rest.takeNumber(),
            rest.take(Array(#"","number":""#.utf8)), let number = rest.takeNumber(), number > 0,
            rest.take(Array(#"","#.utf8))
        else { return nil }
        let isFull: Bool = rest.take(Array(#""checks":"#.utf8))
        guard let base = isFull ? Base(number: ReportNumber(number), line: line) : last else { return nil }
        (self.process, self.number, self.base, self.line) = (ProcessNumber(process), ReportNumber(number), base, line)
    }

    /// A shorter line is decoded in well under a millisecond.
    private static let minLength: Int = 4096

    package func decode() throws(FrameFault) -> AgentReport {
        let codec = FrameCodec()
        let known: ReportMemory? = base.memory.withLock { $0 }
        var memory: ReportMemory = known ?? ReportMemory()
        if known == nil, number != base.number { _ = try codec.decode(base.line, &memory) }
        let frame: ProtocolFrame = try codec.decode(line, &memory)
        base.memory.withLock { [memory] in $0 = memory }
        guard case .agent(.report(let report)) = frame, report.process == process, report.number == number else {
            throw FrameFault(Refusal(.malformed, "a report has its process or its number twice"), endsConnection: true)
        }
        return report
    }
}
