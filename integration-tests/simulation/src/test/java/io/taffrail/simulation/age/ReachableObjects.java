// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * Walk over the heap of one simulated process. It follows the fields of the product's classes and
 * the content of Java's containers, and stops at libraries and at the simulation.
 */
final class ReachableObjects {
    private final IdentityHashMap<Object, Object> holders = new IdentityHashMap<>();

    private ReachableObjects() {}

    static ReachableObjects from(Object root) {
        ReachableObjects found = new ReachableObjects();
        Deque<Object> open = new ArrayDeque<>(List.of(root));
        found.holders.put(root, null);
        while (!open.isEmpty()) {
            Object holder = open.remove();
            for (Object next : referencesOf(holder)) {
                if (next != null && !found.holders.containsKey(next)) {
                    found.holders.put(next, holder);
                    open.add(next);
                }
            }
        }
        return found;
    }

    Set<Object> all() {
        return holders.keySet();
    }

    /** Returns the classes on the shortest way from an object back to the root. */
    List<String> pathOf(Object object) {
        return Stream.iterate(object, Objects::nonNull, holders::get)
                .map(each -> each.getClass().getSimpleName())
                .toList();
    }

    private static Collection<?> referencesOf(Object object) {
        if (object instanceof Collection<?> collection) {
            return collection;
        }
        if (object instanceof Map<?, ?> map) {
            return Stream.concat(map.keySet().stream(), map.values().stream()).toList();
        }
        if (object instanceof Object[] array) {
            return Arrays.asList(array);
        }
        if (object instanceof Optional<?> optional) {
            return optional.stream().toList();
        }
        if (object instanceof AtomicReference<?> reference) {
            return Collections.singleton(reference.get());
        }
        return fieldsOf(object);
    }

    private static List<Object> fieldsOf(Object object) {
        List<Object> values = new ArrayList<>();
        for (Class<?> type = object.getClass(); isOfProduct(type); type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (!field.getType().isPrimitive() && !Modifier.isStatic(field.getModifiers())) {
                    field.setAccessible(true);
                    try {
                        values.add(field.get(object));
                    } catch (IllegalAccessException e) {
                        throw new IllegalStateException(e);
                    }
                }
            }
        }
        return values;
    }

    private static boolean isOfProduct(Class<?> type) {
        String name = type.getName();
        return name.startsWith("io.taffrail.")
                && !name.startsWith("io.taffrail.simulation.")
                && !name.startsWith("io.taffrail.testsupport.");
    }
}
