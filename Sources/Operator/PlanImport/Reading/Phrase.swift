/// Words to look for, separated by blanks. `restor*` is a prefix. Terms in scripts without blanks match inside words.
struct Terms: ExpressibleByStringLiteral {
    private var whole: Set<String> = []
    private var prefixes: [String] = []
    private var fragments: [String] = []

    init(stringLiteral text: String) {
        for term in text.split(whereSeparator: \.isWhitespace).map(String.init) {
            if term.hasSuffix("*") {
                prefixes.append(String(term.dropLast()))
            } else if term.unicodeScalars.allSatisfy({ $0.value >= 0x3000 }) {
                fragments.append(term)
            } else {
                whole.insert(term)
            }
        }
    }

    func matches(_ word: String) -> Bool {
        whole.contains(word) || prefixes.contains(where: word.hasPrefix)
            || !word.allSatisfy(\.isASCII) && fragments.contains { word.contains($0) }
    }
}

/// A heading, a table cell or the beginning of a list item.
struct Phrase {
    /// Its words and numbers, in lower case.
    let tokens: [String]

    init(_ text: some StringProtocol) {
        tokens = text.lowercased().split { !$0.isLetter && !$0.isNumber }.map(String.init)
    }

    var words: [String] { tokens.filter { !$0.allSatisfy(\.isNumber) } }
    var isNumbered: Bool { tokens.first?.allSatisfy(\.isNumber) == true }
    var isImperative: Bool { begins(with: .verbs) }

    /// Such as "Step 2: Restore".
    var isStep: Bool {
        let rest: [String] = Array(tokens.drop { $0.allSatisfy(\.isNumber) }.prefix(2))
        guard let first = rest.first, first.count <= 8, Terms.step.matches(first) else { return false }
        return first.contains(where: \.isNumber)
            || rest.count == 2 && (rest[1].count == 1 || rest[1].first?.isNumber == true)
    }

    func has(_ terms: Terms) -> Bool { tokens.contains(where: terms.matches) }
    func begins(with terms: Terms) -> Bool { words.first.map(terms.matches) ?? false }

    func consists(of terms: Terms...) -> Bool {
        !words.isEmpty && words.allSatisfy { word in Terms.filler.matches(word) || terms.contains { $0.matches(word) } }
    }
}

// The vocabulary of disaster recovery plans. In a language that it lacks, the structure of the document decides alone.
extension Terms {
    static let filler: Terms = "a an the and or of for to in on from with is are if your s de la el do da der die und"
    static let step: Terms = "step phase stage schritt paso passo fase etapa étape stap krok шаг 步骤 阶段 ステップ 단계"
    static let scenario: Terms =
        "scenario case runbook playbook szenario escenario cenário scénario scenariusz сценарий 场景 シナリオ 시나리오"
    static let collection: Terms = "scenarios procedures runbooks playbooks failures modes types common plan"

    static let incident: Terms = """
        failure fails failed outage loss lost corrupt* crash* down unavailable unreachable compromise* breach ransomware attack
        deleted deletion accidental broken dies died dead leak* stuck expired issues
        ausfall* verlust fallo falla caída pérdida falha perda panne perte awaria сбой отказ потеря 损坏 丢失 障害 破損 장애
        """

    static let recovery: Terms = """
        recover* restor* failover failback switchover rollback rebuild* redeploy* drill pitr
        wiederherstell* restaur* recupera* récupér* herstel* odtw* восстанов* 恢复 回滚 復旧 復元 복구
        """

    /// Headings that only announce the steps.
    static let procedure: Terms = """
        steps step by procedure procedures process recovery response resolution remediation mitigation action actions fix solution instructions
        commands runbook schritte vorgehen pasos passos procedimiento procedimento étapes procédure шаги 步骤 手順 절차
        """

    /// Headings of the stages of one runbook.
    static let stage: Terms = """
        immediate initial manual diagnos* investigat* triage assess* contain containment verif* validat* prerequisites preconditions
        preparation pre post after before cleanup follow up checks checklist eradication flight
        """

    /// First words of what to do when a runbook has not helped.
    static let fallback: Terms = "if rollback troubleshooting"

    /// Headings that describe an incident.
    static let circumstance: Terms = """
        symptom* impact detection indicators signs trigger* cause* severity likelihood probability prevention description
        root estimated rto rpo síntomas sintomas impacto symptômes симптомы 症状 影响 影響
        """

    /// Headings of sections that are no runbooks, whatever else they mention.
    static let reference: Terms = """
        contents toc overview introduction purpose scope objective* contact* escalation roles responsibilities team history changelog
        reference* related glossary definitions schedule architecture practices metrics criteria template* summary principles
        priorit* assumptions improv* future roadmap limitations gaps inhalt* índice sommaire kontakt* contato* содержание 目录 概述 联系 目次 概要 連絡
        """

    /// Headings of routine work.
    static let routine: Terms = """
        backup backups backed strategy retention monitoring maintenance configuration setup prerequisites tools appendix prevention
        automation compliance inventory resources documentation sicherung respaldo* sauvegarde* 备份 配置 监控 附录 バックアップ
        """

    static let verbs: Terms = """
        activate add announce apply assess attach boot bootstrap bring build call change check choose clear clone compare conduct configure confirm
        connect contact copy create declare decrypt delete deploy determine disable document download drain drop enable ensure
        escalate execute export extract fail fetch find fix follow generate get identify import inform initiate inspect install
        investigate isolate launch list load locate log login make monitor mount move notify open pause perform pick point prepare promote
        provision pull push put re reboot rebuild record recover recreate redeploy reinstall remove replace replay reset restart
        restore resume retrieve revert review revoke roll rollback rotate run scale select send set shut spin ssh start stop switch
        sync take tell test update upload use validate verify wait
        """
}
