"""Plays the Raft suite on a raftd that has a planted bug."""

import re
import subprocess

from building import Builder
from patches import Mutant

# The tests of the rule that each bug breaks. The whole suite has further tests, but plays each variant less often.
TESTS = {
    "M01": "stale-tail", "M02": "stale-tail", "M03": "late-append late-catch-up", "M04": "figure-8", "M05": "stale-tail",
    "M06": "lost-at-commit", "M07": "old-acknowledgement", "M08": "replaced-write", "M09": "replaced-write", "M10": "minority",
    "M11": "learner", "M12": "forgotten-vote", "M13": "forgotten-vote", "M14": "shorter-log", "M15": "older-log",
    "M16": "two-candidates", "M17": "synced-write", "M18": "synced-compaction", "M19": "failed-write", "M20": "torn-write",
    "M21": "torn-write", "M22": "old-leader-read", "M23": "new-leader-read", "M24": "old-replies", "M25": "follower-read",
    "M26": "lease", "M27": "lease", "M28": "lease", "M29": "retried-write", "M30": "retried-write", "M31": "retried-write",
    "M32": "late-snapshot", "M33": "late-snapshot", "M34": "snapshot-install", "M35": "lost-at-commit", "M36": "snapshot-install",
    "M37": "two-changes", "M38": "early-change", "M39": "overwritten-change", "M40": "removed-voter", "M41": "any-majority",
    "M42": "any-majority", "M43": "lone-candidate", "M44": "any-majority", "M45": "broken-exchange",
}


def first_failure(builder: Builder, mutant: Mutant, is_whole: bool) -> str:
    """The first test that fails, or nothing. The suite's runs stay in the builder's cache."""
    command = [str(builder.build("faultline")), "suite", "--target", "raft", "--binary", str(builder.build("raftd", mutant)),
               "--out", str(builder.cache / "results" / f"suite-{mutant.id}")]
    if not is_whole:
        command += [f"--test={test}" for test in TESTS[mutant.id].split()]
        if mutant.options.get("reads") == "lease":
            command.append("--reads=lease")
    said = ""
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as suite:
        assert suite.stdout is not None
        for line in suite.stdout:
            said += line
            # A failed test is named when it ends, and the last ones only in the command that repeats them.
            if failure := re.match(r"[✗X] .* \(([\w:+-]+)[),]", line) or re.search(r" --test (\S+)", line):
                suite.terminate()
                suite.communicate()
                return failure[1]
    if suite.returncode not in (0, 1, 2):
        raise RuntimeError(f"{mutant.name}: the suite exited with {suite.returncode}:\n{said}")
    return "harm that no test explains" if suite.returncode == 1 else ""
