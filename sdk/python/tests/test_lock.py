import unittest
from typing import override
from unittest import mock

from fixtures import PATIENCE, Request, Scripted
from leader_journald import Reporter


class LockTest(unittest.TestCase):
    @override
    def setUp(self) -> None:
        self.server = Scripted(self)
        self.reporter = Reporter("shop/beat", server=self.server.url)

    def join(self) -> Request:
        """Returns the second request, which stays open."""
        self.server.next().answer()
        return self.server.next()

    def test_a_change_is_reported_at_once_and_exactly(self) -> None:
        with self.reporter:
            before = self.join()
            with self.reporter.holding(str(2**63 + 1), kind="lease"):
                held = self.server.next()
            after = self.server.next()
        self.assertEqual(held.headers["Content-Type"], "application/json")
        self.assertEqual(held.body["lock"], {"kind": "lease", "revision": 2**63 + 1})
        self.assertEqual([(r.body["serial"], r.body["cursor"]) for r in (before, held, after)], [(2, "c"), (3, "c"), (4, "c")])
        self.assertEqual((after.body.get("session"), after.body["reason"]), (None, "released"))
        self.assertEqual(self.server.resignation()["reason"], "shutdown")

    def test_a_wrong_revision_is_refused(self) -> None:
        for revision in -1, 2**64, "x", 1e18:
            with self.subTest(revision), self.assertRaises((ValueError, TypeError)):
                self.reporter.holding(revision).__enter__()  # type: ignore[arg-type]

    def test_orders_reach_the_term(self) -> None:
        with self.reporter:
            self.join()
            with self.reporter.holding() as term:
                self.server.next().answer(epoch=7, doubted=True)
                request = self.server.next()
                self.assertEqual((term.leads, term.epoch, term.doubted), (True, 7, True))
                request.answer(epoch=7, stepDown=True, standBack=True, successor="b")
                term.wait(PATIENCE)
                self.assertEqual((term.leads, term.successor, self.reporter.stands_back), (False, "b", True))

    def test_the_election_goes_on_without_journald(self) -> None:
        with self.assertLogs("leader_journald") as logs, self.reporter:
            self.join().answer(standBack=True)
            self.server.next().reply.set_result((503, '{"detail": "no majority"}'))
            self.assertTrue(self.reporter.wait_turn())
        self.assertIn("503 no majority", logs.output[0])

    def test_the_pause_after_a_failure_is_random(self) -> None:
        with mock.patch("random.uniform", return_value=0.625), self.assertLogs("leader_journald"), self.reporter:
            with mock.patch.object(self.reporter._monitor, "wait", wraps=self.reporter._monitor.wait) as wait:
                self.join().reply.set_result((503, "{}"))
                self.server.next()
            self.assertIn(mock.call(mock.ANY, 0.625), wait.call_args_list)

    def test_a_resignation_hides_no_loss(self) -> None:
        with self.reporter:
            self.join()
            with self.reporter.holding() as term:
                term.lost()
                self.assertFalse(term.leads)
        self.assertEqual(self.server.resignation()["reason"], "lost")
