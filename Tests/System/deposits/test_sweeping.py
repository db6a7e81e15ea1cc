# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Only credited money leaves a watched address, with any signer. The chain is the judge."""

import shutil

import pytest
from bookkeeping import PAYOUTS
from calls import entries
from deposit_watch import ROUND
from evm import DOLLAR
from evm_chain import GWEI, unhex
from ledgers import TOKEN, Solana, Tron
from payer import transfer
from signer_process import running_signer


def pass_rounds(watch, count=4):
    """The blocks come after the pause, because no transaction is built on an old one."""
    for _ in range(count):
        watch.time.run("journal", ROUND)
        watch.ledger.finalize()
        watch.time.advance(0)


def until(watch, what, condition):
    for _ in range(30):
        if found := condition():
            return found
        pass_rounds(watch, 1)
    raise AssertionError(f"not within 30 rounds: {what}")


def dollars(watch, number=None):
    """On a customer's address, or in `hot`."""
    return watch.ledger.dollars(watch.business.deposit_address(number) if number else watch.business.hot) / DOLLAR


def credit(watch, number, amount):
    deposit = watch.receive(number, amount)
    assert watch.credit(deposit["id"])["state"] == "credited"
    return deposit["id"]


def signed(watch):
    """The IDs of the top-ups, and those of the moves."""
    names = {each["payment_id"] for each in entries(watch.business.instance) if "transaction_id" in each}
    return {name for name in names if ":gas" in name}, {name for name in names if ":gas" not in name}


def until_swept(watch, name):
    return until(watch, "it is swept", lambda: (found := watch.deposit(name))["state"] == "swept" and found)


def until_signed(watch):
    """The last move is in the node's pool, or in a block that isn't final."""
    before = signed(watch)[1]
    until(watch, "the move is signed", lambda: signed(watch)[1] - before)


def status(watch):
    return watch.signer.ask("deposit_watch")[1]["chains"][0]


def until_waiting(watch, reason):
    return until(watch, reason, lambda: [each for each in status(watch)["sweep_waits"] if each["reason"] == reason])[0]


def sweep(watch, options="", code=0):
    """Through the running signer."""
    with watch.time.passing(watch.ledger.mine):
        ran = watch.run(f"sweep {watch.ledger.token} --data 1 --to hot --gas-from hot {options}", code)
    return ran.stdout + ran.stderr


def test_credited_money_is_swept_at_the_threshold_and_an_uncredited_deposit_holds_what_follows(watch):
    watch.start(sweep_at=50)
    first = credit(watch, 1, 30)
    pass_rounds(watch, 2)
    assert signed(watch) == (set(), set())
    second, held, last = (watch.receive(1, amount)["id"] for amount in (40, 7, 100))
    watch.hold(held)
    for name in second, last:
        watch.credit(name)
    move = until_swept(watch, first)["payment_id"]
    pass_rounds(watch, 2)
    assert (dollars(watch), dollars(watch, 1)) == (70, 107)
    assert signed(watch) == ({f"{move}:gas1"}, {move})
    assert "sweep_due_since" not in status(watch)

    # The journal could be a copy from before the backend's credit.
    watch.restart()
    assert held in until_waiting(watch, "held")["explanation"] and "sweep_due_since" in status(watch)
    watch.hold(held)
    assert "sweep_due_since" not in status(watch)


def test_a_sweep_by_hand_moves_only_credited_money_on_every_signer_of_the_journal(watch):
    business = watch.start().business
    credit(watch, 1, 30)
    second, third = (watch.receive(1, amount)["id"] for amount in (20, 5))
    shown = sweep(watch)
    assert "Swept 30 USD" in shown and "Left 25 USD" in shown and "credited" in shown
    assert "watches these wallets" in sweep(watch, "--uncredited", 1)
    watch.credit(second)
    pass_rounds(watch, 2)

    watch.kill()
    result = business.sweep(f"--data 1 --state {watch.state}")["1"]
    assert (result["payment"]["quantity"], result["left"], result["reason"]) == ("20", "5 USD", "uncredited")
    watch.ledger.finalize()

    watch.signer = watch.plain_signer()
    assert "Left 5 USD" in sweep(watch)
    transaction = watch.ledger.unsigned(business.deposit_address(1), business.hot, 5 * DOLLAR)
    code, refusal = watch.signer.ask("sign", {"seed_type": "deposit", "seed_data": "1", "chain": "ethereum",
                                              "transaction": transaction, "to_wallet": {"wallet_name": "hot"}})
    assert code == 403 and "only a sweep" in refusal["error"]
    assert business.sweep(f"--data 1 --state {watch.state}", "ETH")["1"]["state"] in ("swept", "empty")
    assert dollars(watch, 1) == 5
    watch.restart()
    assert until(watch, "it is still offered", watch.received)[0]["id"] == third


def test_another_journal_sweeps_a_watched_wallet_only_on_purpose(watch):
    business = watch.start(sweep_at=10).business
    watch.pay(9, 5)
    assert business.sweep("--data 9 --state other")["9"]["state"] == "swept"
    until_swept(watch, credit(watch, 1, 30))
    watch.receive(1, 20)
    watch.kill()
    for state in "other", "other", "new":
        assert "--uncredited" in business.run(business.sweep_command(f"--data 1 --state {state}"), 1).stderr
    watch.ledger.deposit(business.deposit_address(2), coins=1)
    assert business.sweep("--data 2 --state other", "ETH")["2"]["state"] == "swept"
    assert dollars(watch, 1) == 20
    assert business.sweep("--data 1 --state other --uncredited")["1"]["payment"]["quantity"] == "20"


def test_a_move_that_another_journal_accepted_before_the_first_watched_sweep_is_not_signed(watch):
    business, own = watch.business, watch.state
    for number in 1, 2:
        watch.ledger.deposit(business.deposit_address(number), coins=1)
    watch.pay(2, 20)
    business.run("renclave freeze --as carol --yes")
    other = own.with_name("other")
    waiting = business.sweep(f"--data 2 --state {other} --timeout 0", code=1)["2"]["payment"]
    business.run("for name in alice bob; do renclave unfreeze --as $name --yes; done")
    until_swept(watch, credit(watch.start(sweep_at=10), 1, 30))
    watch.kill()
    watch.state = other
    watch.signer = watch.plain_signer()
    path = f"payments/{waiting['id']}"
    until(watch, "it is rejected", lambda: watch.signer.ask(path)[1]["state"] == "rejected")
    assert "--uncredited" in watch.signer.ask(path)[1]["explanation"] and dollars(watch, 2) == 20
    watch.kill()
    assert business.sweep(f"--data 2 --state {other} --uncredited")["2"]["state"] == "swept"


def test_sign_moves_no_deposit_without_a_node_or_without_a_readable_journal(watch):
    business = watch.start().business
    watch.receive(1, 5)
    watch.kill()
    request = {"seed_type": "deposit", "seed_data": "1", "chain": "ethereum", "to_wallet": {"wallet_name": "hot"},
               "transaction": watch.ledger.unsigned(business.deposit_address(1), business.hot, 5 * DOLLAR)}

    def outcome(state, options=""):
        with running_signer(business.trial, business.instance.url, "hot", *PAYOUTS.split(), *options.split(),
                            RENCLAVE_SIGNER_STATE=str(state)) as signer:
            return signer.ask("sign", request)[1].get("reason", "signed")

    assert outcome(watch.state) == "not_permitted"
    watch.journal.write_text("damaged")
    assert [outcome(watch.state, options) for options in ("", business.node)] == ["journal_unavailable"] * 2
    assert outcome(watch.state.with_name("unused")) == "signed"


def test_send_from_a_deposit_wallet_points_to_sweep(watch):
    business = watch.business
    watch.ledger.deposit(business.deposit_address(1), dollars=5, coins=1)
    said = business.run(f"renclave send 5 {watch.ledger.token} --to {business.hot} --id 1 --type deposit --data 1 "
                        f"{business.node} {PAYOUTS} --yes", 1).stderr
    assert "renclave sweep" in said and "to_wallet" not in said


def test_a_sweep_by_hand_says_that_it_waits_for_the_end_of_a_freeze(watch):
    credit(watch.start(), 1, 30)
    watch.business.run("renclave freeze --as carol --yes")
    order = {"symbol": watch.ledger.token, "deposits": ["1"], "to": "hot", "gas_from": "hot"}
    path = f"sweeps/{watch.signer.ask('sweeps', order)[1]['id']}"
    watch.time.until("it says why it waits", lambda: "frozen" in watch.signer.ask(path)[1].get("notice", ""))


def test_a_sweep_that_waited_before_the_watch_began_is_not_signed(watch):
    business = watch.business
    watch.ledger.deposit(business.deposit_address(1), dollars=30, coins=1)
    business.run("renclave freeze --as carol --yes")
    waiting = business.sweep(f"--data 1 --state {watch.state} --timeout 0", code=1)["1"]["payment"]
    assert waiting["goes_on"]
    deposit, = watch.start(sweep_at=10).address(1) and until(watch, "it is offered", watch.received)
    business.run("for name in alice bob; do renclave unfreeze --as $name --yes; done")
    until(watch, "it is rejected", lambda: watch.signer.ask(f"payments/{waiting['id']}")[1]["state"] == "rejected")
    assert signed(watch) == (set(), set())
    watch.credit(deposit["id"])
    until_swept(watch, deposit["id"])


@pytest.mark.parametrize("is_dropped", [False, True], ids=["in the pool", "lost with the journal"])
def test_a_journal_that_is_lost_with_a_sweep_in_flight_leaves_an_equal_deposit_alone(watch, is_dropped):
    watch.start(sweep_at=10)
    first, second = (watch.receive(1, 100)["id"] for _ in range(2))
    watch.credit(first)
    until_signed(watch)
    watch.kill()
    move, = watch.node.pooled()
    watch.node.drop()
    watch.lose_journal()
    assert {each["id"] for each in until(watch, "both are offered again", watch.received)} == {first, second}
    watch.credit(first)
    if not is_dropped:
        watch.node.pool.add(move)
        watch.time.advance(ROUND)
    assert {until_swept(watch, first)["payment_id"]} == signed(watch)[1]
    pass_rounds(watch)
    assert (dollars(watch), dollars(watch, 1)) == (100, 100)
    assert [each["id"] for each in watch.received()] == [second]


def test_a_restored_journal_learns_from_the_log_that_its_credited_deposit_has_left(watch_on):
    watch = watch_on(Solana).start()
    backup = watch.state.with_name("backup")
    first = credit(watch, 1, 100)
    watch.kill()
    shutil.copytree(watch.state, backup)
    watch.start(sweep_at=10)
    until_signed(watch)
    watch.kill()
    watch.ledger.finalize()
    watch.pay(1, 100)
    shutil.rmtree(watch.state)
    backup.rename(watch.state)
    watch.restart()
    assert {until_swept(watch, first)["payment_id"]} == signed(watch)[1]
    assert until(watch, "the second is offered", watch.received)[0]["id"] != first
    assert (dollars(watch), dollars(watch, 1)) == (100, 100)


def test_an_imported_sweep_that_the_node_has_forgotten_needs_no_person_and_no_top_up(watch_on):
    watch = watch_on(Tron).start(sweep_at=10)
    old = until_swept(watch, credit(watch, 1, 100))["payment_id"]
    watch.ledger.forget_history()
    watch.lose_journal()
    until_swept(watch, credit(watch, 1, 100))
    assert dollars(watch) == 200 and f"{old}:gas2" not in signed(watch)[0]


def test_two_journals_that_have_credited_one_deposit_sweep_it_once(watch):
    one = watch.start(sweep_at=10).signer
    watch.ledger.deposit(watch.address(1), coins=1)
    first, _ = (watch.receive(1, 100)["id"] for _ in range(2))
    watch.state = watch.state.with_name("second")
    watch.signer = watch.another_signer()
    until(watch, "it has both too", lambda: len(watch.received()) == 2)
    for signer in one, watch.signer:
        signer.ask(f"deposits/{first}/credit", {})
    for signer in one, watch.signer:
        watch.signer = signer
        until_swept(watch, first)
    assert (dollars(watch), dollars(watch, 1), len(signed(watch)[1])) == (100, 100, 1)


@pytest.mark.parametrize("store", ["postgresql"])
def test_a_standby_takes_over_and_sweeps_once_what_was_credited_through_the_first_signer(watch):
    standby = watch.start(sweep_at=10).another_signer()
    begun, _, waiting = (watch.receive(number, amount)["id"] for number, amount in ((1, 30), (1, 30), (2, 40)))
    watch.credit(begun)
    until_signed(watch)
    watch.credit(waiting)
    watch.kill()
    watch.signer = standby
    watch.time.until("it has taken over", lambda: standby.ask("ready")[0] == 200)
    moves = {until_swept(watch, name)["payment_id"] for name in (begun, waiting)}
    pass_rounds(watch, 2)
    assert (dollars(watch), dollars(watch, 1), signed(watch)[1]) == (70, 30, moves)


def test_a_second_watcher_on_one_folder_is_refused_the_chain_and_says_so(watch):
    second = watch.start(sweep_at=10).another_signer()
    move = until_swept(watch, credit(watch, 1, 30))["payment_id"]
    assert signed(watch) == ({f"{move}:gas1"}, {move}) and "error" not in status(watch)
    watch.signer = second
    assert "Another signer watches" in status(watch)["error"]


def test_a_payment_from_a_watched_wallet_is_refused_even_if_the_signer_serves_it(watch):
    address = watch.start("--type", "deposit", "--data", "1").receive(1, 30)["address"]
    watch.ledger.deposit(address, coins=1)
    order = {"id": "refund", "from": address, "to": watch.business.hot, "amount": f"30 {watch.ledger.token}"}
    payment = watch.signer.ask("payments", order)[1]
    assert payment["reason"] == "not_permitted" and "only a sweep" in str(payment), payment
    fields = {"from": address, "nonce": "0x0", "gas": "0x186a0", "gasPrice": hex(GWEI)}
    refusal = watch.signer.rpc("eth_signTransaction", fields | transfer(watch.business.hot, 30 * DOLLAR))
    assert "only a sweep" in refusal["error"]["message"]
    pass_rounds(watch, 2)
    assert (dollars(watch, 1), signed(watch)) == (30, (set(), set()))


@pytest.mark.both_stores
def test_sweeps_wait_out_a_freeze_a_fee_spike_and_a_reverted_move(watch):
    business, chain = watch.start(sweep_at=10).business, watch.node.chain
    name = credit(watch, 1, 30)
    business.run("renclave freeze --as carol --yes")
    until_waiting(watch, "frozen")
    assert "frozen" in watch.run("deposits").stdout and "sweeps are waiting" in watch.log()
    usual, chain.base_fee = chain.base_fee, 5000 * GWEI
    business.run("for name in alice bob; do renclave unfreeze --as $name --yes; done")
    assert "fee" in until_waiting(watch, "not_permitted")["explanation"]
    assert signed(watch) == (set(), set())
    chain.base_fee = usual

    until_signed(watch)
    with watch.node.lock:
        with chain.edited() as state:
            code = state.get_code(unhex(TOKEN))
            state.set_code(unhex(TOKEN), unhex("60006000fd"))  # reverts
        watch.ledger.mine()
        with chain.edited() as state:
            state.set_code(unhex(TOKEN), code)
    until_waiting(watch, "sweep_failed")
    until_swept(watch, name)
    assert (dollars(watch), len(signed(watch)[1]), status(watch)["sweep_waits"]) == (30, 2, [])


def test_deposits_go_in_parts_within_the_budget_and_one_above_it_is_reported(watch):
    business = watch.business

    def set_budget(amount):
        business.run(f"renclave rules budget {amount} USD --rule 'sweep USD on chain {watch.ledger.name}'")
        business.change_rules()

    set_budget(100)
    watch.start(sweep_at=10)
    names = [watch.receive(number, amount)["id"] for number, amount in ((2, 150), (1, 60), (1, 70))]
    for name in names:
        watch.credit(name)
    until_swept(watch, names[1])
    until_waiting(watch, "over_budget")
    assert (dollars(watch), status(watch)["above_budget"], len(signed(watch)[0])) == (60, 1, 1)
    set_budget(1000)
    for name in names:
        until_swept(watch, name)
    assert (dollars(watch), status(watch)["above_budget"]) == (280, 0)
