// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import gg.jte.ContentType;
import gg.jte.TemplateEngine;
import gg.jte.output.StringOutput;
import java.util.Map;

/**
 * Renders the web console's jte templates, which the build compiles. They escape all values for
 * their place in the HTML.
 */
final class ConsoleTemplates {
    private static final TemplateEngine ENGINE =
            TemplateEngine.createPrecompiled(
                    null,
                    ContentType.Html,
                    ConsoleTemplates.class.getClassLoader(),
                    "io.taffrail.console.templates");

    private ConsoleTemplates() {}

    static String render(String name, Map<String, Object> parameters) {
        StringOutput output = new StringOutput();
        ENGINE.render(name + ".jte", parameters, output);
        return output.toString();
    }
}
