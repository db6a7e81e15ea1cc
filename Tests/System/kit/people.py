# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Members with homes and copies of the quorum file of their own, and the fleet that they guard."""

import json
import shutil
import subprocess

from calls import LARGE, information, payment
from company import PRODUCTION, Company
from instances import MEMBER_ENVIRONMENT, ask, find_executables, wait_until
from members import Members

FILE = "treasury.quorum"


class Person:
    def __init__(self, name, folder):
        self.name, self.home = name, folder / name
        self.file, self.environment = self.home / FILE, {}
        self.key = self.home / f".local/share/renclave/treasury/{name}.secret"
        if not self.home.exists():
            self.home.mkdir()
            self.run(None, "join", "treasury", "--name", name, "--no-passphrase")

    def __repr__(self):
        return self.name

    def run(self, instance, *arguments, code=0):
        """Run the tool, which must end with this code; with any if it is None."""
        url = instance.url if instance else "http://127.0.0.1:1"
        ran = subprocess.run([find_executables() / "renclave", *map(str, arguments)], cwd=self.home, text=True,
                             env=MEMBER_ENVIRONMENT | {"HOME": str(self.home), "RENCLAVE_URL": url, **self.environment},
                             capture_output=True, stdin=subprocess.DEVNULL, check=False)
        assert code in (None, ran.returncode), f"{self.name}: {arguments}: {ran.returncode}\n{ran.stdout}{ran.stderr}"
        return ran

    def send(self, name, *others):
        for other in others:
            if other is not self:
                shutil.copy(self.home / name, other.home)


class CompanyWithHomes(Company):
    """Its members pass files to each other. Its own commands and its caller are in Alice's home."""

    name = "treasury"

    def __init__(self, folder, stack, size=1):
        super().__init__(folder, PRODUCTION | {"LOG_LEVEL": "info"})
        self._stack = stack
        self.people = self.alice, self.bob, self.carol = [Person(name, folder) for name in ("alice", "bob", "carol")]
        self.home = self.alice.home
        self.instances = [self.new_instance(f"i{n}") for n in range(size)]
        self.instance = self.first = self.instances[0]
        self._start_first()
        if not self.alice.file.exists():
            self._found()
        CompanyWithHomes.unlock(self, self.first, self.alice, self.bob)
        self.members = Members(self, self.first)

    def new_instance(self, name, **settings):
        return super().new_instance(name, AUDIT_FILE=str(self.folder / f"{name}.jsonl"), **settings)

    def callers(self):
        return [json.loads((self.home / "caller.json").read_text())]

    def environment(self, url):
        return {name: value for name, value in super().environment(url).items() if not name.startswith("XDG_")}

    def secret_key(self, member):
        return Person(member, self.folder).key

    def _start_first(self):
        self._stack.enter_context(self.first.running())

    def _start_ceremony(self, *options):
        """Return the words."""
        return json.loads(self.alice.run(self.first, "ceremony", "start", "treasury", "--need", 2, *options, "--json",
                                         "alice.pub", "bob.pub", "carol.pub").stdout)["words"]

    def _create_key(self):
        self.approve(self._start_ceremony("--trial"), self.alice, self.bob)
        self.bob.send(FILE, *self.people)

    def _found(self):
        for person in self.people:
            person.send(f"{person.name}.pub", self.alice)
        self._create_key()
        (self.alice.home / "caller.json").write_text(self.alice.run(None, "caller", "create", "payouts").stdout)

    def form_fleet(self):
        """Start the other instances. Each has all in PEERS."""
        self.first.stop("gateway")
        for instance in self.instances:
            instance.settings |= {"PEERS": ",".join(each.url for each in self.instances),
                                  "EXPECTED_QUORUM_KEY": self.members.quorum_key}
        self.first.start("gateway")
        for instance in self.instances[1:]:
            self._stack.enter_context(instance.running())
        for instance in self.instances:
            wait_until("it has the key", lambda instance=instance: has_key(instance), 0.02)

    def start(self, name, program=None):
        """Start one more instance, without the key and without PEERS."""
        instance = self.new_instance(name)
        if program:
            instance.commands["enclave"] = [program]
        return self._stack.enter_context(instance.running())

    def approve(self, words, *people, at=None):
        """Each approves, and passes the file on."""
        for before, person in zip([people[0], *people], people):
            before.send(FILE, person)
            ran = person.run(at or self.first, "approve", FILE, "--words", words)
        return ran

    def unlock(self, instance, *people):
        for person in people:
            ran = person.run(instance, "unlock", FILE)
        assert "The key is loaded" in ran.stdout
        return ran

    def replace(self, leaving, name, *staying, at=None):
        """Return the newcomer. The member who leaves keeps the old file."""
        newcomer, proposer = Person(name, self.folder), staying[0]
        newcomer.send(f"{name}.pub", proposer)
        proposal = proposer.run(at or self.first, "ceremony", "members", FILE, "--add", f"{name}.pub", "--remove",
                                leaving.name, "--json")
        ran = self.approve(json.loads(proposal.stdout)["words"], proposer, newcomer, *staying[1:], at=at)
        assert "The key has been split" in ran.stdout, ran
        staying[-1].send(FILE, newcomer, *staying)
        return newcomer

    def write_rules(self, person, *rules, **fields):
        """Write the next version to this person's rules.json."""
        self.members.version += 1
        (person.home / "rules.json").write_text(json.dumps(self.members.document(*rules, **fields)))

    def approve_rules(self, *people):
        """The next version, by which two members approve each payment. The last person has all approvals."""
        self.write_rules(people[0], LARGE, valid_until="2100-01-01")
        for before, person in zip([people[0], *people], people):
            before.send("rules.json", person)
            if before is not person:
                before.send("rules.json.approvals", person)
            person.run(None, "rules", "approve", "rules.json", "--quorum", FILE, "--yes")

    def load_rules(self, *people):
        self.approve_rules(*people)
        people[-1].run(self.first, "rules", "load", "rules.json", "--quorum", FILE)

    def wallet(self, instance):
        return self.members.caller(instance)

    def pays(self, instance, *people):
        """Whether the approvals of these people get a payment signed."""
        wallet = self.wallet(instance)
        wanted = wallet.ask("/sign", payment())[1]
        if wanted.get("reason") != "approval_required":
            return False
        approvals = []
        for person in people:
            (person.home / "wanted.json").write_text(json.dumps(wanted))
            approvals.append(json.loads(
                person.run(None, "approve-operation", "wanted.json", "--quorum", FILE, "--yes").stdout))
        given = {"approvals": approvals, "valid_until_ms": wanted["valid_until_ms"]}
        return wallet.ask("/sign", payment() | given)[0] == 200


def has_key(instance):
    return "key_check" in information(instance)


def restart(*instances):
    """Stop all enclaves, which lose their key, and then start them."""
    for instance in instances:
        instance.stop("enclave")
    for instance in instances:
        instance.start("enclave")
        instance.wait(lambda instance=instance: ask(instance.port, "GET", "/enclave/info")[0] == 200)
