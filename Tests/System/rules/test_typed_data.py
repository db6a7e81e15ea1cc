# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Typed data is judged by what it does. Permits, authorizations and a real Safe are executed on py-evm."""

import time

import pytest
from eth_account import Account
from eth_account.messages import encode_typed_data
from evm import DOLLAR, ETHER, Safe, parts, typed

TYPED = {"allows": ["typed_data"]}
PERMIT = "address owner,address spender,uint256 value,uint256 nonce,uint256 deadline"
AUTHORIZATION = "address from,address to,uint256 value,uint256 validAfter,uint256 validBefore,bytes32 nonce"
PERMIT2 = "0x000000000022D473030F116dDEE9F6B43aC78BA3"
X402_PROXY = "0x402085c248EeA27D92E8b30b2C58ed07f9E20001"
NEVER = 2**40


def domain(chain):
    return {"name": "Dollar", "chainId": chain.id, "verifyingContract": chain.token.address}


def permit(chain, spender, amount):
    return typed("Permit", PERMIT, domain(chain), owner=chain.owner, spender=spender, value=amount, nonce=0,
                 deadline=NEVER)


def signs(treasury, data):
    """For a contract that is not on the chain: another library finds the signer. Return the intent."""
    intent, signed = treasury.sign(typed_data=data)
    message = encode_typed_data(data["domain"], data["types"], data["message"])
    assert Account.recover_message(message, signature=bytes.fromhex(signed["signature"])) == treasury.chain.owner
    return intent


def test_a_permit_is_an_allowance(treasury):
    chain = treasury.chain
    spender = chain.eth.accounts[1]
    treasury.load(TYPED | {"contract": "USD", "primary_type": "Permit", "to": ["Shop"], "max_amount": "100 USD"},
                  Shop=spender)
    intent, signed = treasury.sign(typed_data=permit(chain, spender, 100 * DOLLAR))
    with chain.within(intent) as lost:
        chain.token.functions.permit(chain.owner, spender, 100 * DOLLAR, NEVER, *parts(signed["signature"])).transact()
        allowed = chain.token.functions.allowance(chain.owner, spender).call()
        chain.token.functions.transferFrom(chain.owner, spender, allowed).transact({"from": spender})
    assert lost[chain.token.address] == 100 * DOLLAR
    assert "exceeds the 100 USD limit" in treasury.refusal(typed_data=permit(chain, spender, 100 * DOLLAR + 1))
    assert '"to" field' in treasury.refusal(typed_data=permit(chain, treasury.THIEF, 1))


def test_a_type_is_known_by_all_of_its_fields_and_not_by_its_name(treasury):
    chain = treasury.chain
    treasury.load(TYPED | {"contract": "USD", "primary_type": "Permit", "max_amount": "100 USD"})
    other = typed("Permit", PERMIT + ",uint256 bonus", domain(chain), **permit(chain, treasury.ANN, 1)["message"],
                  bonus=9)
    assert "can't read" in treasury.refusal(typed_data=other)
    of_dai = typed("Permit", "address holder,address spender,uint256 nonce,uint256 expiry,bool allowed", domain(chain),
                   holder=chain.owner, spender=treasury.ANN, nonce=0, expiry=0, allowed=True)
    assert "UNLIMITED" in treasury.refusal(typed_data=of_dai)
    signs(treasury, of_dai | {"message": of_dai["message"] | {"allowed": False}})


def test_an_authorization_of_a_transfer_is_a_payment(treasury):
    chain = treasury.chain

    def payment(amount):
        return typed("TransferWithAuthorization", AUTHORIZATION, domain(chain), to=treasury.ANN, value=amount,
                     validAfter=0,
                     validBefore=NEVER, nonce="0x" + "07" * 32, **{"from": chain.owner})

    treasury.load(TYPED | {"contract": "USD", "primary_type": "TransferWithAuthorization", "max_amount": "0.25 USD"})
    intent, signed = treasury.sign(typed_data=payment(250_000))
    with chain.within(intent) as lost:
        chain.token.functions.transferWithAuthorization(
            chain.owner, treasury.ANN, 250_000, 0, NEVER, b"\7" * 32, *parts(signed["signature"])).transact()
    assert lost[chain.token.address] == 250_000
    assert '"max_amount" field' in treasury.refusal(typed_data=payment(250_001))


def test_permit2_names_its_tokens_in_the_message(treasury):
    chain = treasury.chain

    def permit2(name, declaration, permitted, **more):
        data = typed(name, declaration, {"name": "Permit2", "chainId": chain.id, "verifyingContract": PERMIT2},
                     permitted=permitted, spender=treasury.ANN, nonce=0, deadline=NEVER, **more)
        data["types"] |= typed("TokenPermissions", "address token,uint256 amount", {})["types"]
        return data

    def dollars(amount, token=chain.token.address):
        return {"token": token, "amount": amount * DOLLAR}

    rule = TYPED | {"contract": PERMIT2, "to": ["Ann"], "max_amount": "10 USD"}
    rest = " permitted,address spender,uint256 nonce,uint256 deadline"
    batch = "PermitBatchTransferFrom", "TokenPermissions[]" + rest
    witnessed = "PermitWitnessTransferFrom", "TokenPermissions" + rest + ",bytes32 witness"
    treasury.load(rule | {"primary_type": batch[0]}, rule | {"primary_type": witnessed[0]})
    signs(treasury, permit2(*batch, [dollars(4), dollars(6)]))
    assert "This request moves 11 USD" in treasury.refusal(typed_data=permit2(*batch, [dollars(5), dollars(6)]))
    assert "doesn't cover this token" in treasury.refusal(typed_data=permit2(*batch, [dollars(1, treasury.THIEF)]))
    intent = signs(treasury, permit2(*witnessed, dollars(10), witness="0x" + "00" * 32))
    assert [action["action"] for action in intent["actions"]] == ["allow", "unread"]


def purchase(chain, seller, spender=X402_PROXY, witness="address to,uint256 validAfter", deadline=NEVER, **more):
    data = typed("PermitWitnessTransferFrom",
                 "TokenPermissions permitted,address spender,uint256 nonce,uint256 deadline,Witness witness",
                 {"name": "Permit2", "chainId": chain.id, "verifyingContract": PERMIT2},
                 permitted={"token": chain.token.address, "amount": DOLLAR}, spender=spender, nonce=0,
                 deadline=deadline, witness={"to": seller, "validAfter": 0} | more)
    data["types"] |= typed("TokenPermissions", "address token,uint256 amount", {})["types"]
    data["types"] |= typed("Witness", witness, {})["types"]
    return data


def test_the_seller_is_the_receiver_only_with_the_proxy_of_x402_and_its_witness(treasury):
    chain = treasury.chain
    rule = TYPED | {"contract": PERMIT2, "primary_type": "PermitWitnessTransferFrom", "max_amount": "1 USD"}
    treasury.load(rule | {"to": ["Ann"]}, rule | {"to": ["Ann"], "contract": "Vault"})
    (action,) = signs(treasury, purchase(chain, treasury.ANN))["actions"]
    assert (action["action"], action["to"], action["amount"]) == ("pay", treasury.ANN, str(DOLLAR))
    elsewhere = purchase(chain, treasury.ANN)
    elsewhere["domain"]["verifyingContract"] = chain.vault.address
    for data in (purchase(chain, treasury.THIEF), purchase(chain, treasury.ANN, spender=treasury.THIEF), elsewhere,
                 purchase(chain, treasury.ANN, witness="address to,uint256 validAfter,bool more", more=True)):
        assert '"to" field' in treasury.refusal(typed_data=data)
    treasury.load(rule | {"to": [X402_PROXY]})
    assert signs(treasury, purchase(chain, treasury.THIEF))["actions"][0]["to"] == treasury.THIEF
    assert "permits ANY seller" in " ".join(treasury.trial.run("", "renclave rules check rules.json").stderr.split())


def ending_at(chain, end):
    """Each kind of typed data that has an end."""
    def changed(data, **fields):
        return data | {"message": data["message"] | fields}

    def allowance(expiration, deadline):
        data = typed("PermitSingle", "PermitDetails details,address spender,uint256 sigDeadline", of_permit2,
                     details={"token": chain.token.address, "amount": 1, "expiration": expiration, "nonce": 0},
                     spender=chain.owner, sigDeadline=deadline)
        details = "address token,uint160 amount,uint48 expiration,uint48 nonce"
        data["types"] |= typed("PermitDetails", details, {})["types"]
        return data

    of_permit2 = purchase(chain, chain.owner)["domain"]
    return [
        changed(permit(chain, chain.owner, 1), deadline=end),
        typed("Permit", "address holder,address spender,uint256 nonce,uint256 expiry,bool allowed", domain(chain),
              holder=chain.owner, spender=chain.owner, nonce=0, expiry=end, allowed=False),
        typed("TransferWithAuthorization", AUTHORIZATION, domain(chain), to=chain.owner, value=1, validAfter=0,
              validBefore=end, nonce="0x" + "07" * 32, **{"from": chain.owner}),
        purchase(chain, chain.owner, deadline=end), purchase(chain, chain.owner, spender=chain.owner, deadline=end),
        allowance(min(end, 2**48 - 1), 0), allowance(0, end)]


def test_a_signature_must_end_within_max_lifetime(treasury):
    chain, now, day = treasury.chain, int(time.time()), 86_400
    treasury.load(*(TYPED | {"contract": contract, "primary_type": name, "max_lifetime": "2d"} for contract, name in (
        ("USD", "Permit"), ("USD", "TransferWithAuthorization"), ("USD", "Vote"), (PERMIT2, "PermitSingle"),
        (PERMIT2, "PermitWitnessTransferFrom"))))
    for data in ending_at(chain, now + 2 * day):
        signs(treasury, data)
    for end in now + 3 * day, 2**64 + now, 2**256 - 1:
        for data in ending_at(chain, end):
            refusal = treasury.refusal(typed_data=data)
            assert '"max_lifetime" field' in refusal and "The signature would be valid" in refusal
    for data in *ending_at(chain, 0)[:2], typed("Vote", "uint256 deadline", domain(chain), deadline=now):
        refusal = treasury.refusal(typed_data=data)
        assert '"max_lifetime" field' in refusal and "has no expiry" in refusal


def test_a_domain_without_a_chain_id_is_matched_whole(treasury):
    chain = treasury.chain
    salted = {"name": "Dollar", "verifyingContract": chain.token.address, "salt": "0x" + "89".zfill(64)}
    treasury.load(TYPED | {"primary_type": "Permit", "domain": salted, "max_amount": "1 USD"})
    data = permit(chain, treasury.ANN, DOLLAR)
    signs(treasury, data | {"domain": salted})
    for other in salted | {"salt": "0x" + "00" * 32}, salted | {"version": "2"}:
        assert '"domain" field' in treasury.refusal(typed_data=data | {"domain": other})


def test_every_field_of_unknown_typed_data_needs_an_entry(treasury):
    treasury.load(TYPED | {"contract": "USD", "primary_type": "Vote", "arguments": {
        "voter": {"in": ["self"]}, "choice": {"in": ["yes", "no"]}}})
    fields, vote = "address voter,string choice", {"voter": treasury.chain.owner, "choice": "no"}
    signs(treasury, typed("Vote", fields, domain(treasury.chain), **vote))
    assert "choice. The value is a string of 5 bytes" in treasury.refusal(
        typed_data=typed("Vote", fields, domain(treasury.chain), **vote | {"choice": "maybe"}))
    assert 'has no entry for the message field "tip"' in treasury.refusal(
        typed_data=typed("Vote", fields + ",uint256 tip", domain(treasury.chain), **vote, tip=1))


@pytest.fixture
def safe(treasury):
    return Safe(treasury)


def test_limits_apply_to_the_call_that_a_safe_makes(treasury, safe):
    token = treasury.chain.token
    treasury.load(safe.rule | {"to": ["Ann"], "max_value": "0.5 ETH", "max_amount": "100 USD"})
    assert safe.run(safe.data(treasury.ANN, value=ETHER // 2))["coin"] == ETHER // 2
    assert safe.run(safe.call(token, "transfer", treasury.ANN, 100 * DOLLAR))[token.address] == 100 * DOLLAR
    for condition, data in (
            ("max_value", safe.data(treasury.ANN, value=400 * ETHER)), ("to", safe.data(treasury.THIEF, value=1)),
            ("max_amount", safe.call(token, "transfer", treasury.ANN, 101 * DOLLAR)),
            ("method", safe.call(treasury.chain.vault, "deposit")), ("delegate", safe.data(treasury.ANN, operation=1)),
            ("delegate", safe.call(safe.contract, "addOwnerWithThreshold", treasury.THIEF, 1)),
            ("its limits", safe.data(treasury.ANN, gasPrice=1))):
        words = {"delegate": "doesn't permit a change of control", "its limits": "can't be enforced, because"}
        assert words.get(condition, f'"{condition}" field') in treasury.refusal(typed_data=data)


def test_a_safe_calls_a_method_and_self_is_the_safe(treasury, safe):
    chain = treasury.chain

    def supply(receiver):
        return safe.call(chain.vault, "supply", (chain.token.address, 7 * DOLLAR), receiver, "")

    treasury.load(
        safe.rule | {"method": "approve(address,uint256)", "to": ["Vault"], "max_amount": "10 USD"},
        safe.rule | {"method": "supply((address,uint256),address,string)", "to": ["Vault"], "arguments": {
            "0.0": {"in": ["USD"]}, "0.1": {"max": "10 USD", "spends": "USD"}, "1": {"in": ["self"]}, "2": "any"}})
    safe.run(safe.call(chain.token, "approve", chain.vault.address, 10 * DOLLAR))
    assert safe.run(supply(safe.contract.address))[chain.token.address] == 7 * DOLLAR
    assert "but the paying account is" in treasury.refusal(typed_data=supply(chain.owner))
    elsewhere = supply(safe.contract.address)
    elsewhere["message"]["to"] = treasury.THIEF
    assert '"to" field' in treasury.refusal(typed_data=elsewhere)


def test_members_approve_a_change_of_owners_and_are_warned_of_a_delegate_call(treasury, safe):
    treasury.load(safe.rule | {"allows": ["typed_data", "delegate"], "max_value": "0", "approvals": 2})
    screen = treasury.screen(typed_data=safe.call(treasury.chain.token, "transfer", treasury.ANN, 0, operation=1))
    assert "DELEGATE CALL" in screen and "Pay" not in screen
    assert "WARNING this gives away control of the account" in screen
    safe.run(safe.call(safe.contract, "addOwnerWithThreshold", treasury.ANN, 1), approved=True)
    assert treasury.ANN in safe.contract.functions.getOwners().call()


def test_a_rule_without_limits_still_permits_a_delegate_call_and_the_check_warns(treasury, safe):
    treasury.load(safe.rule)
    # The token's code runs as the Safe, and so writes to the Safe's storage.
    safe.run(safe.call(treasury.chain.token, "mint", treasury.ANN, 1, operation=1))
    assert treasury.chain.token.functions.balanceOf(treasury.ANN).call() == 0
    assert "DELEGATE CALL" in treasury.trial.run("", "renclave rules check rules.json").stderr


def test_a_user_operation_is_unread_and_shows_its_sender_and_fee(treasury):
    treasury.load(TYPED | {"contract": "Vault", "primary_type": "PackedUserOperation", "approvals": 2})
    screen = treasury.screen(typed_data=typed(
        "PackedUserOperation", "address sender,uint256 nonce,bytes initCode,bytes callData,bytes32 accountGasLimits,"
        "uint256 preVerificationGas,bytes32 gasFees,bytes paymasterAndData",
        {"chainId": treasury.chain.id, "verifyingContract": treasury.chain.vault.address}, sender=treasury.ANN, nonce=0,
        initCode="0x", callData="0xb61d27f6", accountGasLimits=f"0x{40_000:032x}{50_000:032x}",
        preVerificationGas=10_000,
        gasFees=f"0x{1:032x}{10**10:032x}", paymasterAndData="0x"))
    for text in f"Sender {treasury.ANN}", "Call data 0xb61d27f6", "Highest fee 0.001 ETH", "WARNING UNREAD":
        assert text in screen
