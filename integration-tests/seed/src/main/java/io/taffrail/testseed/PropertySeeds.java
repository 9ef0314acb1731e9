// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testseed;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/**
 * Hook that derives the seed of every jqwik property from the {@link BuildSlice}, because jqwik has
 * no setting for a default seed. jqwik loads it as a service. A property that names a seed keeps
 * it.
 */
public final class PropertySeeds implements AroundPropertyHook {
    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    @Override
    public PropertyExecutionResult aroundProperty(
            PropertyLifecycleContext context, PropertyExecutor property) throws Throwable {
        if (context.attributes().seed().isEmpty()) {
            context.attributes().setSeed(Long.toString(seedOf(context.targetMethod().getName())));
        }
        return property.execute();
    }

    /** Returns different seeds for different properties, so that they try different values. */
    static long seedOf(String property) {
        return BuildSlice.random().nextLong() + property.hashCode();
    }
}
