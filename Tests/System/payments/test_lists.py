# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Lists and ids as people have them: saved again in a spreadsheet, or written by another product."""

import subprocess

from evm import DOLLAR, ETHER
from instances import PATIENCE
from payer import ANN, BEN, NAMES, RULES, TOKEN

HEADER = "id,to,amount\n"


def send(payer, arguments, code=0):
    with payer.mining():
        return payer.office.trial.run("", f"renclave send {arguments} --yes --signer {payer.signer.url}", code)


def send_list(payer, content, code=0):
    payer.office.trial.write("list.csv", content)
    return send(payer, "--file list.csv", code)


def test_a_paid_list_whose_ids_a_spreadsheet_has_changed_is_not_paid_again_but_the_next_rent_is(payer):
    payer.start().mint()
    send_list(payer, HEADER + "0041,Ann,31 USD\nmay-001,Ben,32 USD\nrent-2026-01,Ann,35 USD\n")
    lines = send_list(payer, HEADER + "41,Ann,31 USD\nMay-01,Ben,32 USD\n43,Ben,33 USD\n", 1).stderr.splitlines()
    assert [line[:6] for line in lines[:-1]] == ["Row 2:", "Row 3:"] and "Nothing was paid." in lines[-1]
    assert 'similar ID "0041"' in lines[0] and 'similar ID "may-001"' in lines[1]
    assert 'similar ID "0041"' in send(payer, "31 USD --to Ann --id 41", 1).stderr
    send_list(payer, HEADER + "rent-2026-02,Ann,35 USD\n41,Ann,1 USD\n")
    assert (payer.dollars(ANN), payer.dollars(BEN)) == (102 * DOLLAR, 32 * DOLLAR)


def test_nothing_that_could_decide_a_payment_is_dropped_from_a_list_or_a_request(payer):
    payer.start().mint()
    send_list(payer, HEADER + "#1001,Ann,1 USD\n")
    send_list(payer, HEADER + f"#1001,Ann,1 USD\n0051,eip155:1337:{ANN},USD 2\n")
    rows = '#0051,Ann,2 USD\n"=""0051""",Ann,2 USD\n#new,Ann,4 USD\nnext,Ann,8 USD\n'
    lines = send_list(payer, HEADER + rows, 1).stderr.splitlines()
    assert [line[:6] for line in lines[:-1]] == ["Row 2:", "Row 3:", "Row 4:"]
    said = send_list(payer, "id,to,amount,Payment Status,Memo\nlast,Ann,16 USD,Pending,rent\n", 1).stderr
    order = {"id": "query", "to": "Ann", "amount": "32 USD"}
    assert payer.signer.ask("payments?dry_run=true", order)[1]["reason"] == "unknown_field"
    assert payer.signer.ask("payments", order, **{"Idempotency-Key": "other"})[1]["reason"] == "unknown_field"
    assert len(payer.gateway.signed) == 2
    options = "--accept 'Payment Status=Pending'", "--column Memo=note"
    assert all(option in said for option in options)
    send(payer, f"--file list.csv {' '.join(options)}")
    assert payer.dollars(ANN) == 19 * DOLLAR and payer.payment("last")["note"] == "rent"


def test_an_id_with_spaces_around_it_is_the_same_on_every_way_to_pay(payer):
    send(payer.start(), "0.5 ETH --to Ann --id 'INV-0007 '")
    assert "Already paid" in send(payer, "0.5 ETH --to Ann --id INV-0007").stdout
    assert "Already paid" in send_list(payer, HEADER + " INV-0007 ,Ann,0.5 ETH\n").stdout
    assert payer.order(" INV-0007")["transaction_id"] == payer.pay("INV-0007  ", ETHER // 2)
    assert payer.paid() == [ETHER // 2]


def test_a_character_in_an_id_cannot_steer_the_terminal(office, payer):
    payer.start().pay("INV\u202e7000")
    assert r'"INV\u{202e}7000"' in office.trial.run("", f"renclave payments --state {payer.state}").stdout


def test_a_row_that_contradicts_the_signer_or_itself_is_a_bad_row(payer):
    payer.start().mint()
    header, good = "id,to,amount,currency,network,from\n", f"good,Ann,1,USD,1337,{payer.address.lower()}\n"
    lines = send_list(payer, header + good + f"a,Ann,2 USD,,Polygon,\nb,Ann,3 USD,,,{BEN}\nc,Ann,4 USD,ETH,,\n",
                      1).stderr.splitlines()
    for number, (line, words) in enumerate(zip(lines[:-1], ("no node for it", "sender", "currency"), strict=True), 3):
        assert line.startswith(f"Row {number}: ") and words in line
    assert not payer.gateway.signed
    send_list(payer, header + good)
    assert payer.dollars(ANN) == DOLLAR


def test_the_list_of_another_product_is_paid_or_refused_with_the_column_that_it_lacks(payer):
    payer.start().mint()
    send_list(payer, f"Reference,Address,Amount,Currency\nc1,{ANN},120.50,USD\nc2,{BEN},0.25,ETH\n")
    said = send_list(payer, f"token_type,token_address,receiver,amount,id\nerc20,{TOKEN},{ANN},5,\n", 1).stderr
    assert "--asset" in said and "The id column is empty." in send(payer, "--file list.csv --asset USD", 1).stderr
    header = "token_type,token_address,receiver,amount,currency,payment_id\n"
    assert f'specifies the token "{BEN}"' in send_list(payer, header + f"erc20,{BEN},{ANN},5,USD,s1\n", 1).stderr
    send_list(payer, header + f"erc20,{TOKEN},{ANN},5,USD,s1\nnative,,{BEN},0.5,ETH,s2\n")
    assert payer.dollars(ANN) == 125_500_000 and payer.paid() == [0, ETHER // 4, 0, ETHER // 2]


def test_a_point_that_may_separate_thousands_is_refused_in_a_list_and_in_a_daily_limit(office, payer):
    said = send_list(payer.start(), "id;to;amount\ng1;Ann;1.500 USD\ng2;Ben;0.25 ETH\n", 1).stderr
    assert said.startswith("Row 2: ") and "is ambiguous" in said and not payer.gateway.signed
    said = office.trial.run("", "renclave rules new daily.json --chain base --token USDC --daily 20.000", 2).stderr
    assert "is ambiguous" in said and "Use 20000" in said


def test_an_open_quotation_mark_before_megabytes_of_rows_is_named_with_its_row(payer):
    said = send_list(payer.start(), HEADER + 'a,Ann,1 ETH\nb,"Ann,1 ETH\n' + "c,Ann,1 ETH\n" * 200_000, 1).stderr
    assert said.startswith("Row 3: ") and "quotation mark" in said and len(said) < 1000


def test_a_paid_id_stays_paid_after_members_have_renamed_or_moved_its_recipient(office, payer, stack):
    command = "0.5 ETH --to Ann --id INV-0007"
    send(payer.start(), command)
    stack.callback(office.load)
    for entry in {"name": "Ann Ltd", "address": ANN}, {"name": "Ann", "address": BEN}:
        office.members.load(office.instance, *RULES, approvers=[office.dora.entry],
                            **NAMES | {"addresses": [entry | {"chain": "ethereum"}]})
        assert "Already paid" in send(payer, command).stdout
        assert "Already paid" in send_list(payer, HEADER + "INV-0007,Ann,0.5 ETH\n").stdout
    assert payer.paid() == [ETHER // 2]


def test_a_list_shows_its_progress_with_an_estimate_and_one_line_for_the_row_that_waits(office, payer):
    office.trial.write("list.csv", HEADER + "first,Ann,0.1 ETH\nsecond,Ann,0.2 ETH\nlarge,Ann,2 ETH\n")
    command = f"renclave send --file list.csv --yes --timeout {PATIENCE} --signer {payer.start().signer.url}"
    with subprocess.Popen(command.split(), env=office.trial.environment(""), cwd=office.folder, text=True,
                          stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
        try:
            row = next(line for line in process.stderr if line.startswith("Row "))
            assert row.startswith('Row 4: "large" is on hold.') and "renclave inbox approve" in row
            payer.node.mine(payer.node.pooled()[0])
            payer.reaches("first", "mined")
            progress = next(line for line in process.stderr if line.startswith(("Row ", "1 of 3")))
            assert progress.startswith("1 of 3 mined; 1 sent; 1 waiting. About ") and progress.endswith(" left.\n")
            office.approve(row.split()[-1])
            with payer.mining():
                assert process.wait(PATIENCE) == 0
        finally:
            process.kill()
