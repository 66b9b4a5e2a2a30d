import Testing

@testable import Host

/// What a page says of a command that failed, by what common tools print.
struct FailureReasonTests {
    @Test(
        arguments: [
            (
                """
                > printapp@1.0.0 postinstall
                > printf '\\033[31mError: relation "orders" does not exist\\033[0m\\n' >&2; exit 1

                \u{1B}[31mError: relation "orders" does not exist\u{1B}[0m
                npm error code 1
                npm error path /srv/printapp
                npm error command failed
                npm error command sh -c printf '\\033[31mError: relation "orders" does not exist\\033[0m\\n' >&2; exit 1
                npm error A complete log of this run can be found in: /root/.npm/_logs/2026-12-20T21_30_48_534Z-debug-0.log
                """,
                #"Error: relation "orders" does not exist"#
            ),
            (
                """
                sass: Undefined variable $blue
                make: *** [Makefile:4: css] Error 3
                """,
                "sass: Undefined variable $blue"
            ),
            (
                """
                pg_basebackup: error: could not write to file "copy/base/5/16385": No space left on device
                pg_basebackup: removing data directory "copy"
                """,
                #"pg_basebackup: error: could not write to file "copy/base/5/16385": No space left on device"#
            ),
            (
                """
                + cp /no/such/file /tmp
                cp: cannot stat '/no/such/file': No such file or directory
                + exit 1
                """,
                "cp: cannot stat '/no/such/file': No such file or directory"
            ),
            (
                """
                \u{1B}[31m╷\u{1B}[0m\u{1B}[0m
                \u{1B}[31m│\u{1B}[0m \u{1B}[0m\u{1B}[1m\u{1B}[31mError: \u{1B}[0m\u{1B}[0m\u{1B}[1mInvalid value for variable\u{1B}[0m
                \u{1B}[31m│\u{1B}[0m \u{1B}[0m
                \u{1B}[31m│\u{1B}[0m \u{1B}[0m\u{1B}[0m  on main.tf line 1:
                \u{1B}[31m│\u{1B}[0m \u{1B}[0m   1: \u{1B}[4mvariable "region"\u{1B}[0m {\u{1B}[0m
                \u{1B}[31m│\u{1B}[0m \u{1B}[0m
                \u{1B}[31m│\u{1B}[0m \u{1B}[0mThe region us-west-2 has no subnet for printapp.
                \u{1B}[31m╵\u{1B}[0m\u{1B}[0m
                """,
                "Error: Invalid value for variable | The region us-west-2 has no subnet for printapp."
            ),
            (
                """
                [\u{1B}[1;31mERROR\u{1B}[m] Plugin maven-resources-plugin:2.6 could not be resolved
                [\u{1B}[1;31mERROR\u{1B}[m] \u{20}
                [\u{1B}[1;31mERROR\u{1B}[m] To see the full stack trace of the errors, re-run Maven with the -e switch.
                [\u{1B}[1;31mERROR\u{1B}[m] \u{1B}[1m[Help 1]\u{1B}[m http://cwiki.apache.org/confluence/x
                """,
                "Plugin maven-resources-plugin:2.6 could not be resolved"
            ),
            (
                """
                TASK [copy the release] ***********************
                fatal: [web-1]: FAILED! => {"changed": false, "msg": "No space left on device"}

                PLAY RECAP ************************************
                web-1                      : ok=3    changed=1    unreachable=0    failed=1
                """,
                #"fatal: [web-1]: FAILED! => {"changed": false, "msg": "No space left on device"}"#
            ),
            (
                """
                #8 [4/5] RUN npm run build
                #8 1.234 sh: 1: vite: not found
                #8 ERROR: process "/bin/sh -c npm run build" did not complete successfully: exit code: 127
                ------
                 > [4/5] RUN npm run build:
                1.234 sh: 1: vite: not found
                ------
                Dockerfile:4
                --------------------
                   4 | >>> RUN npm run build
                --------------------
                ERROR: failed to solve: process "/bin/sh -c npm run build" did not complete successfully: exit code: 127
                """,
                "sh: 1: vite: not found"
            ),
            (
                """
                ERROR: No matching distribution found for printapp
                [notice] A new release of pip is available: 23.0.1 -> 26.0
                """,
                "ERROR: No matching distribution found for printapp"
            ),
            ("Error: the disk is full\ncleaning up\n", "Error: the disk is full | cleaning up"),
            ("one\ntwo\n", "two"),
            // What says nothing else is better than nothing.
            ("make: *** [Makefile:4: css] Error 3\n", "make: *** [Makefile:4: css] Error 3"), ("\n \n", ""),
        ]
    )
    func linesWithTheReasonAreFound(output: String, expected: String) {
        var reason = FailureReason()
        for line in output.split(separator: "\n", omittingEmptySubsequences: false) {
            reason.read(String(line).asShown)
        }
        #expect(reason.text == expected)
    }

    @Test func onlyTheLastOfManyErrorsAreKept() {
        var reason = FailureReason()
        for number in 1...1000 { reason.read("error \(number): \(String(repeating: "x", count: 150))") }
        #expect(reason.text.hasPrefix("error 998: ") && reason.text.contains(" | error 1000: "))
        #expect(reason.text.count <= 500)
    }

    @Test(arguments: [
        ("\u{1B}[1;31mred\u{1B}[0m\tand plain", "red\tand plain"), ("10 %\r55 %\r100 %\r", "100 %"),
        ("\u{1B}]8;;https://acme.example\u{07}link\u{1B}]8;;\u{1B}\\", "link"), ("größer\u{1B}(B", "größer"),
    ])
    func aLineIsWhatATerminalShows(printed: String, expected: String) {
        #expect(printed.asShown == expected)
    }
}
