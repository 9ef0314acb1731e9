<%-- SPDX-License-Identifier: Apache-2.0 --%>
@param String href
@param String label
@param boolean current
<a href="${href}" aria-current="${current ? "page" : "false"}">${label}</a>
