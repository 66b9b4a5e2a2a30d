import Ports
import Testing

@Suite struct OneShotTests {
    @Test(.timeLimit(.minutes(1))) func everyWaiterGetsTheFirstValue() async {
        let shot = OneShot<Int>()
        let waiters = (1...50).map { _ in Task { await shot.value } }
        for _ in waiters { await Task.yield() }
        shot.fulfil(1)
        shot.fulfil(2)
        for waiter in waiters { #expect(await waiter.value == 1) }
    }
}
