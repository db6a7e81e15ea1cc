# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Rules for calls of contracts. Each signature is executed on py-evm, and costs no more than its intent said."""

import pytest
import rlp
from eth_account import Account
from evm import DOLLAR, ETHER, compiled

FEE = {"max_fee": "0.01 ETH"}
APPROVE = FEE | {"contract": "USD", "method": "approve(address,uint256)", "to": ["Vault"], "max_amount": "9000 USD"}
SUPPLY = FEE | {
    "name": "supply", "contract": "Vault",
    "method": "supply((address asset,uint256 amount) order,address onBehalfOf,string label)",
    "arguments": {"order.asset": {"in": ["USD"]}, "order.amount": {"max": "5000 USD", "spends": "USD"},
                  "onBehalfOf": {"in": ["self"]}, "label": "any"}}
ANYTHING = {"allows": ["transaction", "deploy"], "method": "*", "approvals": 2}


def test_a_deposit_is_signed_up_to_its_limit(treasury):
    chain = treasury.chain
    treasury.load(FEE | {"name": "wrap", "contract": "Vault", "method": "deposit()", "max_value": "1.5 ETH"})
    assert treasury.run(chain.call(chain.vault, "deposit", value=ETHER))["coin"] > ETHER
    assert treasury.refusal(transaction=chain.call(chain.vault, "deposit", value=2 * ETHER)) == (
        'The amount exceeds the 1.5 ETH limit of the rule "wrap". This request pays 2 ETH (2000000000000000000 wei). '
        'See the rule\'s "max_value" field. No other rule permits this request.')
    assert '"method" field' in treasury.refusal(transaction=chain.transaction(chain.vault.address, value=1))


def test_a_method_moves_no_coins_unless_the_rule_says_so(treasury):
    chain = treasury.chain
    treasury.load(FEE | {"contract": "Vault", "method": "deposit()"})
    assert '"max_value" field' in treasury.refusal(transaction=chain.call(chain.vault, "deposit", value=1))


def test_arguments_in_a_tuple_are_judged_and_what_they_spend_is_in_the_intent(treasury):
    chain = treasury.chain

    def supply(amount=250 * DOLLAR, asset=chain.token.address, receiver=chain.owner):
        return chain.call(chain.vault, "supply", (asset, amount), receiver, "savings")

    treasury.load(APPROVE, SUPPLY)
    treasury.run(chain.call(chain.token, "approve", chain.vault.address, 9000 * DOLLAR))
    assert treasury.run(supply())[chain.token.address] == 250 * DOLLAR
    assert "order.amount. The value is 5,000.000001 USD, but the limit is 5,000 USD" in \
        treasury.refusal(transaction=supply(5000 * DOLLAR + 1))
    assert "this value for order.asset." in treasury.refusal(transaction=supply(asset=treasury.THIEF))
    assert "but the paying account is" in treasury.refusal(transaction=supply(receiver=treasury.THIEF))


def test_each_element_of_an_array_is_judged_and_their_sum_is_limited(treasury):
    chain = treasury.chain

    def pay(*amounts, to=treasury.ANN):
        return chain.call(chain.vault, "payAll", chain.token.address, [(to, amount * DOLLAR) for amount in amounts])

    treasury.load(APPROVE, FEE | {
        "contract": "Vault", "method": "payAll(address,(address to,uint256 amount)[] payments)", "max_amount": "25 USD",
        "arguments": {"0": {"in": ["USD"]}, "payments": {"each": {
            "to": {"in": ["Ann"]}, "amount": {"min": "1 USD", "max": "10 USD", "spends": "USD"}}}}})
    treasury.run(chain.call(chain.token, "approve", chain.vault.address, 9000 * DOLLAR))
    assert treasury.run(pay(10, 10, 5))[chain.token.address] == 25 * DOLLAR
    too_much = treasury.refusal(transaction=pay(10, 10, 6))
    assert "exceeds the 25 USD limit" in too_much and "This request moves 26 USD" in too_much
    assert "payments[1].amount. The value is 11 USD" in treasury.refusal(transaction=pay(1, 11))
    assert "but the minimum is 1 USD" in treasury.refusal(transaction=pay(0))
    assert "payments[0].to" in treasury.refusal(transaction=pay(1, to=treasury.THIEF))


@pytest.mark.parametrize("place,byte", [(4, 1), (4 + 96 + 31, 0x60), (4 + 96 + 31, 0xA0), (4 + 128 + 31, 33), (-1, 1)],
                         ids=["dirty address", "backward offset", "gap", "false length", "dirty padding"])
def test_call_data_that_is_not_exact_matches_no_method(treasury, place, byte):
    chain = treasury.chain
    treasury.load(SUPPLY)
    call = chain.call(chain.vault, "supply", (chain.token.address, 1), chain.owner, "a")
    data = bytearray.fromhex(call["data"][2:])
    treasury.sign(transaction=call)
    data[place] = byte
    assert "requires call data that is an exact encoding" in treasury.refusal(
        transaction=call | {"data": "0x" + data.hex()})


def test_bytes_after_the_arguments_need_memo(treasury):
    chain = treasury.chain
    rule = FEE | {"contract": "USD", "method": "transfer(address,uint256)", "max_amount": "5 USD"}
    call = chain.call(chain.token, "transfer", treasury.ANN, DOLLAR)
    call["data"] += b"order 7".hex()
    treasury.load(rule)
    assert '"memo" field' in treasury.refusal(transaction=call)
    treasury.load(rule | {"memo": True})
    assert treasury.run(call)[chain.token.address] == DOLLAR


def test_members_approve_any_call_and_a_deployment_and_are_warned(treasury):
    chain = treasury.chain
    treasury.load(SUPPLY, ANYTHING)
    deployment = chain.transaction(None, compiled("vault")["bytecode"])
    assert "WARNING UNREAD: the enclave can't tell what the new contract's code does" in treasury.screen(
        transaction=deployment)
    treasury.run(deployment, approved=True)
    assert chain.eth.get_code(treasury.receipt.contractAddress)
    deposit = chain.call(chain.vault, "deposit", value=ETHER)
    assert "WARNING UNREAD: the call data" in treasury.screen(transaction=deposit)
    treasury.run(deposit, approved=True)
    everything = chain.call(chain.token, "approve", treasury.THIEF, 2**256 - 1)
    assert "WARNING UNLIMITED allowance" in treasury.screen(transaction=everything)


def test_members_see_symbols_names_and_arguments_from_their_own_rules(treasury):
    chain = treasury.chain
    treasury.load(SUPPLY, ANYTHING)
    screen = treasury.screen(note="for \x1b[2Jbob", transaction=chain.call(
        chain.vault, "supply", (chain.token.address, 250_000 * DOLLAR), treasury.ANN, "big"))
    assert f'Pay 250,000 USD to {chain.vault.address} ("Vault")' in screen
    assert f'argument onBehalfOf {treasury.ANN} ("Ann")' in screen
    assert "WARNING the enclave can read the arguments, but not" in screen and r"for \u{1B}[2Jbob" in screen
    other = chain.call(chain.vault, "supply", (treasury.THIEF, 250_000 * DOLLAR), chain.owner, "another asset")
    assert "Pay" not in treasury.screen(transaction=other)


def test_a_deployment_needs_its_word_and_no_approvals(treasury):
    deployment = treasury.chain.transaction(None, compiled("vault")["bytecode"])
    treasury.load(FEE | {"max_value": "1 ETH"})
    assert "doesn't allow this kind of operation (deploy)" in treasury.refusal(transaction=deployment)
    treasury.load(FEE | {"allows": ["transaction", "deploy"], "to": ["Ann"], "max_value": "1 ETH"})
    assert '"to" field' in treasury.refusal(transaction=deployment | {"value": 1})
    treasury.load(FEE | {"allows": ["deploy"]})
    assert '"max_value" field' in treasury.refusal(transaction=deployment | {"value": 1})
    treasury.run(deployment)


def test_blobs_need_their_word_and_count_in_the_fee(treasury):
    chain, rule = treasury.chain, FEE | {"contract": "Ann", "method": "*"}
    key = Account.from_key(b"\3" * 32)
    blobs = chain.transaction(treasury.ANN, type=3, maxFeePerBlobGas=10**9,
                              blobVersionedHashes=["0x01" + "ab" * 31] * 2)
    treasury.load(rule)
    assert "doesn't permit these transaction features: blobs" in treasury.refusal(transaction=blobs)
    treasury.load(rule | {"also": ["blobs"]})
    intent, signed = treasury.sign(transaction=blobs)
    assert int(intent["fee"]["amount"]) == 500_000 * 2 * 10**9 + 2 * 131_072 * 10**9
    ours, theirs = bytes.fromhex(signed["signed_transaction"][2:]), key.sign_transaction(blobs).raw_transaction
    assert rlp.decode(ours[1:])[:-3] == rlp.decode(theirs[1:])[:-3]
    assert Account.recover_transaction(ours) == chain.owner
    # eth-tester mines no block with blobs, so this runs on the machine's state alone.
    machine = chain.web3.provider.ethereum_tester.backend.chain.get_vm()
    before = chain.eth.get_balance(chain.owner)
    assert machine.state.apply_transaction(machine.get_transaction_builder().decode(ours)).is_success
    assert 0 < before - machine.state.get_balance(bytes.fromhex(chain.owner[2:])) <= int(intent["fee"]["amount"])
    assert '"max_fee" field' in treasury.refusal(transaction=blobs | {"maxFeePerBlobGas": 10**11})


def test_an_authorization_needs_delegate_and_a_transaction_of_type_4_carries_it(treasury):
    chain = treasury.chain
    authorization = {"chainId": chain.id, "address": chain.vault.address, "nonce": 1}
    treasury.load(ANYTHING)
    assert "doesn't allow this kind of operation (delegate)" in treasury.refusal(authorization=authorization)
    treasury.load({"allows": ["delegate"], "to": ["Vault"], "approvals": 2},
                  FEE | {"max_value": "0", "also": ["authorizations"]})
    treasury.wallet.refuses("bad_chain_id", "/sign", chain="ethereum", authorization=authorization | {"chainId": 0})
    assert '"to" field' in treasury.refusal(authorization=authorization | {"address": treasury.THIEF})
    assert "WARNING this gives away control of the account" in treasury.screen(authorization=authorization)
    signature = bytes.fromhex(treasury.sign(approved=True, authorization=authorization)[1]["signature"])
    signed = authorization | {"r": "0x" + signature[:32].hex(), "s": "0x" + signature[32:64].hex(),
                              "yParity": signature[64]}
    treasury.run(chain.transaction(treasury.ANN, authorizationList=[signed]))
    assert chain.eth.get_code(chain.owner) == bytes.fromhex("ef0100" + chain.vault.address[2:])


def test_a_dry_run_signs_and_records_nothing(treasury):
    chain, log = treasury.chain, treasury.trial.folder / "first.jsonl"
    treasury.load(FEE | {"name": "small", "max_value": "1 ETH"}, ANYTHING | {"name": "rest", "max_value": "2 ETH"})
    before = log.read_text()
    runs = [treasury.wallet.call("/sign", chain="ethereum", dry_run=True,
                                 transaction=chain.transaction(treasury.ANN, value=ether * ETHER))
            for ether in (1, 2, 3)]
    assert [(run["decision"], run.get("rule")) for run in runs] == [
        ("sign", "small"), ("approval_required", "rest"), ("not_permitted", None)]
    assert runs[0]["intent"]["actions"] == [{"action": "pay", "to": treasury.ANN, "name": "Ann", "asset": "coin",
                                             "amount": str(ETHER), "symbol": "ETH", "decimals": 18}]
    assert not any({"signature", "signed_transaction", "receipt"} & run.keys() for run in runs)
    treasury.trial.write("large.json", chain.transaction(treasury.ANN, value=3 * ETHER))
    ran = treasury.trial.run(treasury.shared.instance.url, "renclave wallet sign --caller payouts.pem --type hot "
                             "--data 1 --chain ethereum --transaction large.json --dry-run", 1)
    assert "would refuse this: not_permitted" in ran.stdout and "3 ETH" in ran.stderr
    assert log.read_text() == before


def test_a_large_access_list_needs_its_word_or_approvals(treasury):
    def payment(addresses, keys):
        entry = {"address": treasury.ANN, "storageKeys": [f"0x{key:064x}" for key in range(keys)]}
        return {"type": 1, "chainId": treasury.chain.id, "nonce": 0, "to": treasury.ANN, "value": 1, "gas": 200_000,
                "gasPrice": 1000, "accessList": [entry] * addresses}

    limits = {"max_value": "1", "max_fee": str(10**12)}
    treasury.load(limits)
    treasury.sign(transaction=payment(1, 31))
    for large in payment(1, 32), payment(33, 0):
        assert "doesn't permit these transaction features: large_access_lists" in treasury.refusal(transaction=large)
    treasury.load(limits | {"also": ["large_access_lists"]})
    treasury.sign(transaction=payment(1, 32))
    treasury.load(limits, {"approvals": 2, "also": ["blobs"]})
    blobs = {name: value for name, value in payment(1, 32).items() if name != "gasPrice"} | {
        "type": 3, "maxFeePerGas": 1000, "maxPriorityFeePerGas": 1, "maxFeePerBlobGas": 1,
        "blobVersionedHashes": ["0x" + "01" * 32]}
    for more in {}, {"flexible": {"id": "large", "max_fee": "0.02 ETH"}}, {"transaction": blobs}:
        screen = treasury.screen(**{"transaction": payment(1, 32)} | more)
        assert "WARNING rollups charge an extra fee for this LARGE access list" in screen


def test_screens_warn_of_methods_that_usually_hand_over_a_contract(treasury, subtests):
    treasury.load({"method": "*", "approvals": 2})
    for signature in ("transferOwnership(address)", "upgradeTo(address)", "upgradeToAndCall(address,bytes)",
                      "grantRole(bytes32,address)", "setApprovalForAll(address,bool)"):
        with subtests.test(signature):
            data = treasury.chain.web3.keccak(text=signature)[:4].to_0x_hex() + "ff" * 32
            run = treasury.wallet.call("/sign", chain="ethereum", dry_run=True,
                                       transaction=treasury.chain.transaction(treasury.ANN, data))
            assert run["decision"] == "approval_required"
            assert any(line.startswith(f"WARNING: this calls {signature.split('(')[0]}, ") for line in run["words"])
