/// A heading with its blocks and subsections.
struct Section {
    /// What a heading says about its section.
    enum Role {
        /// "Step 2: Restore".
        case step
        /// "Database failure".
        case incident
        /// "Recovery steps", "Verification".
        case part
        /// "Symptoms".
        case circumstance
        /// "Point-in-time recovery".
        case recovery
        /// "Contacts".
        case reference
        /// "Backup strategy".
        case routine
        case unknown

        init(_ phrase: Phrase) {
            self =
                if phrase.isStep {
                    .step
                } else if phrase.consists(of: .procedure, .stage) {
                    .part
                } else if phrase.begins(with: .scenario), !phrase.has(.reference) || phrase.has(.incident) {
                    .incident
                } else if phrase.begins(with: .circumstance), !phrase.has(.incident) {
                    .circumstance
                } else if phrase.has(.incident), !phrase.has(.collection), !phrase.isImperative {
                    .incident
                } else if phrase.has(.reference) {
                    .reference
                } else if phrase.has(.recovery) || phrase.has(.incident) {
                    .recovery
                } else if phrase.has(.routine) {
                    .routine
                } else { .unknown }
        }
    }

    /// `nil` for the document itself.
    let heading: Block?
    let phrase: Phrase
    var role: Role
    var blocks: [Block] = []
    var children: [Section] = []

    var title: String { heading?.title ?? "" }
    var isLabel: Bool { heading?.kind == .label }
    /// With the section itself.
    var descendants: [Section] { [self] + children.flatMap(\.descendants) }
    var ownBlocks: [Block] { (heading.map { [$0] } ?? []) + blocks }
    var allBlocks: [Block] { descendants.flatMap(\.ownBlocks) }

    /// The outline of a document.
    init(_ document: Markdown) {
        self.init(heading: nil)
        var rest: ArraySlice<Block> = document.blocks[...]
        read(&rest)
    }

    private init(heading: Block?) {
        self.heading = heading
        phrase = Phrase((heading?.title ?? "").withoutAsides)
        role = Role(phrase)
    }

    /// Labels rank below the six levels of headings.
    private var level: Int {
        guard let heading else { return 0 }
        if case .heading(let level) = heading.kind { return level }
        return role == .incident ? 7 : role == .step ? 8 : 9
    }

    private mutating func read(_ rest: inout ArraySlice<Block>) {
        while let block = rest.first {
            switch block.kind {
            case .heading, .label:
                var child = Section(heading: block)
                guard child.level > level else { return markSteps() }
                rest.removeFirst()
                child.read(&rest)
                children.append(child)
            case .numbered, .bullet, .task, .code, .prose, .tableHeader, .row: blocks.append(rest.removeFirst())
            }
        }
        markSteps()
    }

    /// "1. Stop the service" and "2. Restore" are steps; "1. Disk failure" and "2. Region outage" are not.
    private mutating func markSteps() {
        let numbered: [Int] = children.indices.filter { children[$0].phrase.isNumbered }
        let verbs: [String] = numbered.filter { children[$0].phrase.isImperative }.compactMap {
            children[$0].phrase.words.first
        }
        guard Set(verbs).count > 1, verbs.count * 2 >= numbered.count,
            !numbered.contains(where: { children[$0].role == .incident })
        else { return }
        for index in numbered { children[index].role = .step }
    }
}

extension String {
    /// Without what is in parentheses.
    var withoutAsides: String { contains("(") ? replacing(/\([^()]*\)/, with: "") : self }
}
