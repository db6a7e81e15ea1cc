// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include "console_page.h"

// A package can choose a standard of C only for all its targets.
#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char html[] = {
#embed "Page/page.html" suffix(,)
    0};

static const unsigned char style[] = {
#embed "Page/page.css" suffix(,)
#embed "Page/parts.css" suffix(,)
#embed "Page/views.css" suffix(,)
#embed "Page/payments.css" suffix(,)
#embed "Page/inbox.css" suffix(,)
#embed "Page/register.css" suffix(,)
    0};

// They share one scope, and the last one starts the page.
static const unsigned char script[] = {
#embed "Page/phrases.js" suffix(,)
#embed "Page/text.js" suffix(,)
#embed "Page/parts.js" suffix(,)
#embed "Page/redraw.js" suffix(,)
#embed "Page/gateway.js" suffix(,)
#embed "Page/authenticator.js" suffix(,)
#embed "Page/passkey.js" suffix(,)
#embed "Page/approval.js" suffix(,)
#embed "Page/highlights.js" suffix(,)
#embed "Page/signed.js" suffix(,)
#embed "Page/request.js" suffix(,)
#embed "Page/proposals.js" suffix(,)
#embed "Page/inbox.js" suffix(,)
#embed "Page/inbox-table.js" suffix(,)
#embed "Page/lists.js" suffix(,)
#embed "Page/list-decisions.js" suffix(,)
#embed "Page/list-delivery.js" suffix(,)
#embed "Page/list-whole.js" suffix(,)
#embed "Page/list-page.js" suffix(,)
#embed "Page/reports.js" suffix(,)
#embed "Page/chains.js" suffix(,)
#embed "Page/month.js" suffix(,)
#embed "Page/books.js" suffix(,)
#embed "Page/payment-row.js" suffix(,)
#embed "Page/filters.js" suffix(,)
#embed "Page/payments.js" suffix(,)
#embed "Page/wallets.js" suffix(,)
#embed "Page/budgets.js" suffix(,)
#embed "Page/rules.js" suffix(,)
#embed "Page/people.js" suffix(,)
#embed "Page/settings.js" suffix(,)
#embed "Page/freeze.js" suffix(,)
#embed "Page/banners.js" suffix(,)
#embed "Page/register.js" suffix(,)
#embed "Page/stopped.js" suffix(,)
#embed "Page/views.js" suffix(,)
#embed "Page/main.js" suffix(,)
    0};

const unsigned char *renclave_console_html(void) { return html; }
const unsigned char *renclave_console_style(void) { return style; }
const unsigned char *renclave_console_script(void) { return script; }
