"""Tests on a copy of the store with three planted bugs."""
import json
import shutil

from as_a_user import ROOT, AsAUser

PAUSE, KILL = ({'kind': kind, 'nodes': ['n1']} for kind in ('pause', 'kill'))
COMPACT = {'kind': 'action', 'nodes': ['n1'], 'parameters': {'name': 'compact'}}


class WithStore(AsAUser):
    def setUp(self):
        super().setUp()
        shutil.copytree(ROOT / 'tests/triage/store', self.folder / 'store')

    def fix(self, *bugs):
        for bug in bugs:
            self.edit('store/bugs.py', f'{bug} = True', f'{bug} = False')

    def plant(self, bug):
        self.edit('store/bugs.py', f'{bug} = False', f'{bug} = True')

    def json_in(self, name):
        return json.loads(self.read(name))
