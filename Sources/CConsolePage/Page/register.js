// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Registering a passkey. It needs no gateway.

// A device never tells a public key a second time.
const LAST_ENTRY = "renclave entry";
const MOST_NAME_BYTES = 64;

function entryCard(entry) {
  const text = el("pre.code", { id: "entry" });
  // Its line breaks must stay, and the page has made it.
  text.textContent = entry;
  const copied = el("span.muted", { role: "status" });
  const copy = async () => {
    getSelection().selectAllChildren(text);
    const isCopied = await navigator.clipboard.writeText(entry).then(() => true, () => false);
    fill(copied, isCopied ? "Copied." : "Copy the selected text.");
  };
  return el("div.card.stack", el("h2", { tabindex: -1 }, "Send this entry to a member"),
    el("p", "It is public. The passkey counts once members have approved and loaded rules with it."), text,
    el("div.head", button(".primary", "Copy", copy), copied),
    el("ol.steps",
      el("li", prose("Members add the entry to `approvers` in the rules.")),
      el("li", prose('They give a rule `"passkeys": 1` or more. If you hold no share, its `approvers` must name you.')),
      el("li", "They confirm with you that the key is yours, then approve and load the rules.")));
}

function showRegistration() {
  const [name, nameField] = field("name", "Your name", "As the rules will call you.", { required: "" });
  const [member, memberField] = field("member", "Fingerprint of your key, if you are a member",
    "`renclave key show` prints it. Leave it empty if you hold no share.", { pattern: "\\s*[0-9a-fA-F]{64}\\s*" });
  const [problem, result] = [el("div", { role: "alert" }), el("div")];
  let [people, suggested] = [[], ""];
  const suggest = () => {
    if (member.value !== suggested) return;
    member.value = suggested = people.find((person) => person.name === name.value.trim())?.member ?? "";
  };
  name.addEventListener("input", suggest);
  call("/overview").then((overview) => {
    people = readPeople(overview);
    if (name.isConnected) showBanners(bannersOf(overview));
  }).then(suggest, () => {});
  const register = async () => {
    const [person, fingerprint] = [name.value.trim(), member.value.trim().toLowerCase()];
    fill(problem);
    try {
      if (!person || utf8(person).length > MOST_NAME_BYTES || visible(person) !== person) {
        throw new Failure(`Give a name of at most ${MOST_NAME_BYTES} bytes, without invisible characters.`);
      }
      const passkey = await createPasskey(person);
      const entry = JSON.stringify({ name: person, member: fingerprint || undefined, passkey }, null, 2);
      remember(LAST_ENTRY, entry, true);
      fill(result, entryCard(entry)).querySelector("h2").focus();
    } catch (error) {
      fill(problem, el("p.notice.bad", error instanceof Failure ? error.message : "This passkey has no key on P-256."));
    }
  };
  if (recall(LAST_ENTRY)) fill(result, entryCard(recall(LAST_ENTRY)));
  return el("div.grid.loose", el("div.card.stack", el("h2", "Register a passkey"),
    el("p", "With it you approve by a touch. It counts only on ", el("code", location.origin), "."),
    passkeyObstacle() ? el("p.notice.bad", passkeyObstacle())
      : form(register, nameField, memberField, el("button.primary", "Create passkey")), problem), result);
}
