// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.libraries;

import io.taffrail.node.Command;
import io.taffrail.testsupport.Prerequisites;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Maven projects of users, each with a BOM and one artifact of the client. Maven resolves their
 * libraries from the POMs of this tree, so nothing has to be installed.
 */
final class UserProjects {
    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
    private static final String VERSION = System.getProperty("taffrail.version");

    /** Folders of the modules that are not named after their artifact. */
    private static final Map<String, String> FOLDERS =
            Map.of("client", "clients/java", "client-shaded", "clients/java-shaded");

    private static final String POM =
            """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <groupId>com.example</groupId><artifactId>%s</artifactId><version>1</version>
              <packaging>pom</packaging>
              %s
            </project>
            """;
    private static final String APPLICATION =
            """
            <dependencyManagement><dependencies><dependency>
              <groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version>
              <type>pom</type><scope>import</scope>
            </dependency></dependencies></dependencyManagement>
            <dependencies>%s</dependencies>
            <build><plugins><plugin>
              <artifactId>maven-dependency-plugin</artifactId><version>%s</version>
              <executions><execution>
                <phase>validate</phase><goals><goal>build-classpath</goal></goals>
                <configuration><outputFile>jars</outputFile><includeTypes>jar</includeTypes></configuration>
              </execution></executions>
            </plugin></plugins></build>
            """;
    private static final String LIBRARIES_OF_MODULE =
            """
            <dependency>
              <groupId>io.taffrail</groupId><artifactId>%s</artifactId><version>%s</version><type>pom</type>
              <exclusions><exclusion><groupId>io.taffrail</groupId><artifactId>*</artifactId></exclusion></exclusions>
            </dependency>
            """;

    /**
     * Project of a user.
     *
     * @param bom {@code GROUP:ARTIFACT:VERSION}
     */
    record Project(String bom, boolean shaded) {
        private String name() {
            return bom.replace(':', '-') + (shaded ? "-shaded" : "");
        }

        private List<String> modules() {
            return shaded
                    ? List.of("client-shaded", "log-model")
                    : List.of("client", "log-model", "grpc-api");
        }
    }

    private final Path folder;

    UserProjects(Path folder) throws IOException {
        this.folder = folder.toRealPath();
    }

    /** Writes the projects, and resolves their libraries in one run of Maven. */
    void resolve(List<Project> projects) throws IOException {
        StringBuilder modules =
                new StringBuilder("<module>" + folder.relativize(ROOT) + "</module>");
        for (Project project : projects) {
            Files.writeString(
                    Files.createDirectory(folder.resolve(project.name())).resolve("pom.xml"),
                    pom(project));
            modules.append("<module>").append(project.name()).append("</module>");
        }
        Files.writeString(
                folder.resolve("pom.xml"),
                POM.formatted("all", "<modules>" + modules + "</modules>"));
        Command.of("mvn", "-q", "-B", "-Denforcer.skip", "validate")
                .with(
                        "MAVEN_OPTS",
                        System.getenv().getOrDefault("MAVEN_OPTS", "") + " -XX:TieredStopAtLevel=1")
                .in(folder)
                .runToInstall();
    }

    private static String pom(Project project) {
        String[] bom = project.bom().split(":", -1);
        String dependencies =
                project.modules().stream()
                        .map(module -> LIBRARIES_OF_MODULE.formatted(module, VERSION))
                        .collect(Collectors.joining());
        String plugin = System.getProperty("maven-dependency-plugin.version");
        return POM.formatted(
                project.name(),
                APPLICATION.formatted(bom[0], bom[1], bom[2], dependencies, plugin));
    }

    /** Returns the class path of the libraries that Maven chose, without Taffrail's own. */
    String libraries(Project project) throws IOException {
        return Files.readString(folder.resolve(project.name()).resolve("jars")).strip();
    }

    String classPath(Project project) throws IOException {
        List<String> entries = new ArrayList<>();
        for (String module : project.modules()) {
            String home = FOLDERS.getOrDefault(module, module);
            Path jar = ROOT.resolve(Path.of(home, "target", module + "-" + VERSION + ".jar"));
            if (!Files.exists(jar)) {
                throw Prerequisites.missing(jar + " is not built: run mvn package -DskipTests");
            }
            entries.add(jar.toString());
        }
        entries.add(libraries(project));
        return String.join(File.pathSeparator, entries);
    }
}
