<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.taffrail</groupId>
    <artifactId>taffrail</artifactId>
    <version>1.1.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>client-shaded</artifactId>
  <name>Taffrail: client-shaded</name>
  <description>Java client with private copies of gRPC, protobuf and Netty, for applications that use other versions</description>

  <properties>
    <jar.phase>package</jar.phase>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.taffrail</groupId>
      <artifactId>client</artifactId>
      <optional>true</optional> <!-- it is inside the jar, so applications must not inherit it -->
    </dependency>
    <dependency>
      <groupId>io.taffrail</groupId>
      <artifactId>log-model</artifactId>
    </dependency>
    <dependency>
      <groupId>io.opentelemetry</groupId>
      <artifactId>opentelemetry-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <forceCreation>true</forceCreation> <!-- else the classes of the last build stay in the jar -->
        </configuration>
        <executions>
          <execution>
            <id>default-jar</id>
            <phase>${jar.phase}</phase>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <version>${maven-shade-plugin.version}</version>
        <executions>
          <execution>
            <phase>${jar.phase}</phase>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <includes>
                  <include>io.taffrail:client</include>
                  <include>io.taffrail:grpc-api</include>
                  <include>io.grpc:*</include>
                  <include>io.netty:*</include>
                  <include>io.perfmark:*</include>
                  <include>com.google.protobuf:*</include>
                  <include>com.google.api.grpc:*</include>
                  <include>com.google.guava:*</include>
                  <include>com.google.code.gson:*</include>
                  <include>org.yaml:*</include>
                </includes>
              </artifactSet>
              <relocations>
                <relocation>
                  <pattern>io.grpc.</pattern>
                  <shadedPattern>io.taffrail.shaded.io.grpc.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.netty.</pattern>
                  <shadedPattern>io.taffrail.shaded.io.netty.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.perfmark.</pattern>
                  <shadedPattern>io.taffrail.shaded.io.perfmark.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.google.</pattern>
                  <shadedPattern>io.taffrail.shaded.com.google.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.yaml.</pattern>
                  <shadedPattern>io.taffrail.shaded.org.yaml.</shadedPattern>
                </relocation>
                <!-- The application may have its own stubs of the API. -->
                <relocation>
                  <pattern>io.taffrail.api.</pattern>
                  <shadedPattern>io.taffrail.shaded.api.</shadedPattern>
                </relocation>
                <!-- Netty derives the names of its native libraries from its package. -->
                <relocation>
                  <pattern>META-INF/native/(lib|)netty</pattern>
                  <shadedPattern>META-INF/native/$1io_taffrail_shaded_netty</shadedPattern>
                  <rawString>true</rawString>
                </relocation>
              </relocations>
              <filters>
                <filter>
                  <artifact>com.google.api.grpc:*</artifact>
                  <includes>
                    <include>com/google/rpc/*</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>**/*.proto</exclude>
                    <exclude>module-info.class</exclude>
                    <exclude>META-INF/INDEX.LIST</exclude>
                    <exclude>META-INF/io.netty.versions.properties</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/proguard/**</exclude>
                    <exclude>META-INF/versions/**</exclude>
                  </excludes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer"/>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Keeps the jar of the last build. -->
      <id>built</id>
      <activation>
        <property>
          <name>built</name>
          <value>true</value>
        </property>
      </activation>
      <properties>
        <jar.phase>none</jar.phase>
      </properties>
    </profile>
  </profiles>
</project>
