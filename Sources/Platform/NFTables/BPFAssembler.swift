import CNFTables
import Glibc

/// Encodes the few BPF instructions that ``ResetProgram`` needs (RFC 9669). The kernel verifies the result.
struct BPFAssembler {
    /// A call takes its arguments in `r1` to `r5`, which it destroys, and returns in `r0`.
    enum Register: UInt8 {
        case r0, r1, r2, r3, r4, r5, r6, r7
        case stack = 10
    }

    enum Operand {
        case number(Int32)
        case register(Register)
    }

    enum Width: Int32 {
        case bits32 = 0x00
        case bits16 = 0x08
        case bits8 = 0x10
        case bits64 = 0x18
    }

    struct Label: Hashable {
        fileprivate let number: Int
    }

    private var instructions: [bpf_insn] = []
    private var positions: [Int?] = []
    private var jumps: [(position: Int, target: Label)] = []

    mutating func makeLabel() -> Label {
        positions.append(nil)
        return Label(number: positions.count - 1)
    }

    mutating func place(_ label: Label) { positions[label.number] = instructions.count }

    /// Arithmetic such as `BPF_AND`.
    mutating func apply(_ operation: Int32, _ target: Register, _ operand: Operand) {
        emit(BPF_ALU64 | operation, target, operand)
    }

    mutating func set(_ target: Register, to value: Int32) { apply(BPF_MOV, target, .number(value)) }

    mutating func set(_ target: Register, to source: Register, plus offset: Int16 = 0) {
        apply(BPF_MOV, target, .register(source))
        if offset != 0 { apply(BPF_ADD, target, .number(Int32(offset))) }
    }

    mutating func load(_ target: Register, _ width: Width, from base: Register = .stack, at offset: Int16) {
        emit(BPF_LDX | BPF_MEM | width.rawValue, target, source: base.rawValue, offset: offset)
    }

    /// Loads the first 64 bits of an array map.
    mutating func load(_ target: Register, fromMap descriptor: Int32) {
        emit(BPF_LD | BPF_IMM | BPF_DW, target, source: UInt8(BPF_PSEUDO_MAP_VALUE), value: descriptor)
        emit(0, .r0)
        load(target, .bits64, from: target, at: 0)
    }

    mutating func store(byte: Int32, at offset: Int16) {
        emit(BPF_ST | BPF_MEM | BPF_B, .stack, offset: offset, value: byte)
    }

    /// A comparison such as `BPF_JEQ`: in 32 bits with a number, in 64 with a register.
    mutating func jump(to label: Label, if register: Register, _ comparison: Int32, _ operand: Operand) {
        jumps.append((instructions.count, label))
        let kind: Int32 = if case .number = operand { BPF_JMP32 } else { BPF_JMP }
        emit(kind | comparison, register, operand)
    }

    mutating func jump(to label: Label) {
        jumps.append((instructions.count, label))
        emit(BPF_JMP | BPF_JA, .r0)
    }

    mutating func call(_ helper: bpf_func_id) { emit(BPF_JMP | BPF_CALL, .r0, value: Int32(helper.rawValue)) }

    mutating func exit(with result: Int32) {
        set(.r0, to: result)
        emit(BPF_JMP | BPF_EXIT, .r0)
    }

    /// - Throws: `E2BIG` if a jump cannot reach its label.
    func assembled() throws(FilterFailure) -> [bpf_insn] {
        var program: [bpf_insn] = instructions
        for (position, label) in jumps {
            guard let target: Int = positions[label.number], let distance = Int16(exactly: target - position - 1) else {
                throw FilterFailure(code: E2BIG)
            }
            program[position].off = distance
        }
        return program
    }

    private mutating func emit(_ code: Int32, _ target: Register, _ operand: Operand) {
        switch operand {
        case .number(let value): emit(code | BPF_K, target, value: value)
        case .register(let source): emit(code | BPF_X, target, source: source.rawValue)
        }
    }

    private mutating func emit(
        _ code: Int32,
        _ target: Register,
        source: UInt8 = 0,
        offset: Int16 = 0,
        value: Int32 = 0
    ) {
        instructions.append(
            bpf_insn(code: UInt8(code), dst_reg: target.rawValue, src_reg: source, off: offset, imm: value)
        )
    }
}
