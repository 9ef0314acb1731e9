// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Signatures of everything that programs can use of some packages: their public classes, and the
 * classes of Taffrail that occur in these signatures. Each is one line of text.
 */
final class PublicClasses {
    private final ClassLoader classes;
    private final SortedSet<String> signatures = new TreeSet<>();
    private final Set<Class<?>> seen = new HashSet<>();
    private final Deque<Class<?>> left = new ArrayDeque<>();

    private PublicClasses(ClassLoader classes) {
        this.classes = classes;
    }

    /** Returns the signatures of the packages, which {@code classes} loads from the class path. */
    static SortedSet<String> signatures(
            ClassLoader classes, String classPath, List<String> packages)
            throws IOException, ClassNotFoundException {
        PublicClasses all = new PublicClasses(classes);
        for (String name : packages) {
            all.addPackage(classPath, name);
        }
        while (!all.left.isEmpty()) {
            all.describe(all.left.remove());
        }
        return all.signatures;
    }

    private void addPackage(String classPath, String name)
            throws IOException, ClassNotFoundException {
        for (String entry : entries(classPath)) {
            Path path = Path.of(entry);
            if (Files.isDirectory(path)) {
                addFolder(path, name);
            } else if (Files.exists(path)
                    && path.getFileName().toString().matches("(client|log-store)-.*\\.jar")) {
                try (FileSystem jar = FileSystems.newFileSystem(path)) {
                    addFolder(jar.getPath("/"), name);
                }
            }
        }
    }

    /** Returns the entries of a class path. */
    static List<String> entries(String classPath) {
        return Pattern.compile(Pattern.quote(File.pathSeparator)).splitAsStream(classPath).toList();
    }

    private void addFolder(Path root, String packageName)
            throws IOException, ClassNotFoundException {
        Path folder = root.resolve(packageName.replace('.', '/'));
        if (!Files.isDirectory(folder)) {
            return;
        }
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.toList()) {
                String name = file.getFileName().toString();
                if (name.endsWith(".class") && !name.equals("package-info.class")) {
                    add(classes.loadClass(packageName + "." + name.replace(".class", "")));
                }
            }
        }
    }

    private void add(Class<?> type) {
        if (type.isArray()) {
            add(type.getComponentType());
        } else if (type.getName().startsWith("io.taffrail.") && isVisible(type) && seen.add(type)) {
            left.add(type);
        }
    }

    private static boolean isVisible(Class<?> type) {
        return Modifier.isPublic(type.getModifiers())
                && (type.getDeclaringClass() == null || isVisible(type.getDeclaringClass()));
    }

    private void describe(Class<?> type) {
        signatures.add(type.getName());
        for (Class<?> parent = type; parent != null; parent = parent.getSuperclass()) {
            addParent(type, parent);
        }
        for (Constructor<?> each : type.getConstructors()) {
            note(type, "new(" + parameters(each.getParameterTypes()) + ")");
        }
        for (Field field : type.getFields()) {
            add(field.getType());
            note(type, field.getName() + ": " + field.getType().getTypeName());
        }
        for (Method method : type.getMethods()) {
            if (isOurs(method) && !method.isBridge()) {
                add(method.getReturnType());
                note(
                        type,
                        (Modifier.isStatic(method.getModifiers()) ? "static " : "")
                                + method.getName()
                                + "("
                                + parameters(method.getParameterTypes())
                                + "): "
                                + method.getReturnType().getTypeName());
            }
        }
    }

    private static boolean isOurs(Method method) {
        return method.getDeclaringClass().getName().startsWith("io.taffrail.")
                && !Set.of("equals", "hashCode", "toString").contains(method.getName());
    }

    private void addParent(Class<?> type, Class<?> parent) {
        if (parent != type && parent != Object.class) {
            note(type, "is a " + parent.getName());
        }
        for (Class<?> each : parent.getInterfaces()) {
            note(type, "is a " + each.getName());
            addParent(type, each);
        }
    }

    private String parameters(Class<?>... types) {
        Arrays.stream(types).forEach(this::add);
        return Arrays.stream(types).map(Class::getTypeName).collect(Collectors.joining(", "));
    }

    private void note(Class<?> type, String member) {
        signatures.add(type.getName() + " " + member);
    }
}
