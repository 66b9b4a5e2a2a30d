import Domain

/// An attendee of an event, and their reply (RFC 5545, 3.8.4.1).
struct CalendarGuest {
    enum Answer { case accepted, none, declined }

    /// In lower case. Apple and Nextcloud have them in a parameter.
    let addresses: [String]
    let name: String
    let answer: Answer
    /// Who comes instead.
    let delegates: [String]

    init(_ line: CalendarLine) {
        func address(_ text: some StringProtocol) -> String { text.lowercased().replacing("mailto:", with: "") }
        addresses = [line.value, line.parameters["EMAIL"] ?? ""].map(address)
        name = line.parameters["CN"] ?? ""
        delegates = (line.parameters["DELEGATED-TO"] ?? "").split(separator: ",").map(address)
        answer =
            switch line.parameters["PARTSTAT"]?.uppercased() {
            case "ACCEPTED": .accepted
            case "DECLINED", "DELEGATED": .declined
            case _: .none
            }
    }
}

extension CalendarEvent {
    /// The contacts that the event puts on call: those in its title, unless they declined, and the attendees who
    /// accepted. If some attendees are also in the title, only they count; the others are merely informed.
    func matchingContacts(among contacts: [Contact]) -> [ContactID] {
        func ids(_ answer: CalendarGuest.Answer) -> Set<ContactID> {
            Set(guests.filter { $0.answer == answer }.flatMap { $0.matchingContacts(among: contacts) })
        }
        let delegates = contacts.filter { contact in
            guests.contains { $0.delegates.contains { contact.has(address: $0) } }
        }
        let accepted = ids(.accepted)
        let declined = ids(.declined).subtracting(accepted)
        let open = ids(.none).union(delegates.map(\.id)).subtracting(declined)
        let titled = Set(contacts.named(in: summary)).subtracting(declined)
        let both = titled.intersection(accepted.union(open))
        let all = !both.isEmpty ? both : titled.union(accepted.isEmpty ? open : accepted)
        return contacts.map(\.id).filter(all.contains)
    }

    /// Whether all of them have declined.
    func wasDeclined(among contacts: [Contact]) -> Bool {
        matchingContacts(among: contacts).isEmpty && guests.contains { !$0.matchingContacts(among: contacts).isEmpty }
    }
}

extension CalendarGuest {
    /// The contacts with this address or, failing that, with this name.
    fileprivate func matchingContacts(among contacts: [Contact]) -> [ContactID] {
        let own = contacts.filter { contact in addresses.contains { contact.has(address: $0) } }
        guard own.isEmpty else { return own.map(\.id) }
        return contacts.named(in: "\(name) \(addresses.first ?? "")")
    }
}

extension Contact {
    fileprivate func has(address: String) -> Bool { email?.lowercased() == address }
}

extension [Contact] {
    /// The contacts whose e-mail address or full name appears in the text or, failing that, whose name in the plan is
    /// one of its words.
    fileprivate func named(in text: String) -> [ContactID] {
        let addresses = Self.marks(in: text, with: "@-_.+'")
        let words = Contact.words(of: text)
        let named = filter { contact in
            contact.email.map { addresses.contains($0.lowercased()) } == true || words.names(contact.nameWords)
        }
        // Prefer the longer match: Ann Lee Smith over Ann Lee.
        let whole = named.filter { contact in
            !named.contains { $0.nameWords.count > contact.nameWords.count && $0.nameWords.names(contact.nameWords) }
        }
        guard whole.isEmpty else { return whole.map(\.id) }
        let marks = Self.marks(in: text, with: "-_.")
        return filter { marks.contains($0.id.rawValue.lowercased()) }.map(\.id)
    }

    private static func marks(in text: String, with signs: String) -> [String] {
        text.lowercased().split { !$0.isLetter && !$0.isNumber && !signs.contains($0) }
            .map { String($0.hasSuffix(".") ? $0.dropLast() : $0) }
    }
}

extension [String] {
    /// Whether the words of a name are adjacent: `Lee, Ann` is Ann Lee.
    fileprivate func names(_ name: [String]) -> Bool {
        guard !name.isEmpty, name.count <= count else { return false }
        return (0...(count - name.count)).contains { self[$0..<($0 + name.count)].sorted() == name.sorted() }
    }
}
