<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.web.HttpParameters
@param ConsolePageFrame frame
@param HttpParameters query
@param String column
@param String label
!{boolean byName = column.equals("name"); boolean chosen = query.text("sort").equals(column) || (byName && !query.has("sort"));}
<th class="${byName ? "" : "num"}" aria-sort="${!chosen ? "none" : byName ? "ascending" : "descending"}"><a href="${query.with("sort", column).with("page", "").at(frame.path())}">${label}</a></th>
