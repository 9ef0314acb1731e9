# SPDX-License-Identifier: Apache-2.0
"""Compares the scheduler with a slow and obvious model."""

import random
import unittest

from taffrail._records import Record
from taffrail._scheduler import MAX_AHEAD, Scheduler


def record(offset, key):
    return Record("t", 0, offset, key, None, (), 0, 0, 0)


class SchedulerTest(unittest.TestCase):
    def test_it_agrees_with_a_model(self):
        for seed in range(100):
            with self.subTest(seed=seed):
                self.compare(random.Random(seed))

    def compare(self, dice):
        concurrency = dice.randint(1, 5)
        scheduler = Scheduler(concurrency)
        unfinished, running, resting = {}, {}, {}  # keys, jobs and times by offset
        added = committed = 0
        for now in range(300):
            keys = list(unfinished.values())
            fresh = [
                offset
                for index, (offset, key) in enumerate(unfinished.items())
                if offset not in running | resting and (key is None or key not in keys[:index])
            ]
            allowed = [offset for offset, due in resting.items() if due <= now]
            allowed += fresh[:1] if len(running | resting) < concurrency else []
            self.assertEqual(bool(allowed), scheduler.due() <= now)
            action = dice.choice(["add", "begin", "begin", "finish", "finish", "fail"])
            if action == "add":
                unfinished[added] = dice.choice([None, b"", b"a", b"b"])
                scheduler.add([record(added, unfinished[added])])
                added += 1
            elif action == "begin" and allowed:
                job = scheduler.begin(now)
                self.assertIn(job.record.offset, allowed)
                resting.pop(job.record.offset, None)
                running[job.record.offset] = job
            elif action == "finish" and running:
                scheduler.finish(running.pop(offset := dice.choice(list(running))))
                del unfinished[offset]
            elif action == "fail" and running:
                offset = dice.choice(list(running))
                resting[offset] = now + dice.randint(0, 20)
                scheduler.defer(running.pop(offset), resting[offset])
            committed += scheduler.take_finished()
            self.assertEqual(min(unfinished, default=added), committed)
            self.assertEqual(added - committed - len(unfinished), scheduler.finished_ahead())

    def test_an_unfinished_record_limits_how_far_the_others_go(self):
        scheduler = Scheduler(2)
        scheduler.add([record(0, None)])
        oldest = scheduler.begin(0)
        while scheduler.wanted():
            scheduler.add([record(len(scheduler), None)])
            scheduler.finish(scheduler.begin(0))
            self.assertEqual(0, scheduler.take_finished())
        scheduler.finish(oldest)
        self.assertEqual(MAX_AHEAD, scheduler.take_finished())
