<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import io.taffrail.console.web.HttpParameters
@param HttpParameters query
@param String label
<input type="search" name="q" value="${query.raw("q")}" placeholder="${label}" aria-label="${label}" aria-keyshortcuts="/" autocomplete="off" data-filter>
