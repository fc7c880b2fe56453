<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.ottla</groupId>
  <artifactId>ottla</artifactId>
  <version>${revision}</version>

  <name>ottla</name>
  <description>A Kafka-compatible broker for tests with JUnit and Spring, without Docker. Apache Kafka is a trademark of the Apache Software Foundation, which is not affiliated with ottla.</description>
  <url>${repository.url}</url>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>
  <developers>
    <developer>
      <name>The ottla contributors</name>
      <url>${repository.url}</url>
    </developer>
  </developers>
  <scm>
    <url>${repository.url}</url>
    <connection>scm:git:${repository.url}.git</connection>
  </scm>

  <properties>
    <!-- `npm run package` passes the version of package.json, and `npm run release` writes the group and the URL. -->
    <revision>0-SNAPSHOT</revision>
    <repository.url>https://repository.invalid/ottla</repository.url>
    <!-- `node scripts/package.js files` writes this directory. -->
    <ottla.files>${project.basedir}/../../build/ottla</ottla.files>
    <maven.compiler.release>17</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
    <junit.version>5.13.4</junit.version>
  </properties>

  <!-- Users get none of these: Gson is shaded into the jar, and they bring the others themselves. -->
  <dependencies>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
      <version>2.13.2</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <version>${junit.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-test</artifactId>
      <version>6.2.12</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.kafka</groupId>
      <artifactId>spring-kafka-test</artifactId>
      <version>3.3.10</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
      <version>3.9.1</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <version>1.13.4</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <phase>generate-resources</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <!-- One zip file can be read through every class loader. Its hash names its directory in the cache. -->
              <target>
                <property name="own" value="${project.build.outputDirectory}/dev/ottla"/>
                <property name="meta" value="${project.build.outputDirectory}/META-INF"/>
                <copy file="${project.basedir}/../node.properties" todir="${own}"/>
                <copy file="${ottla.files}/package.json" todir="${own}"/>
                <delete file="${own}/ottla.zip"/>
                <zip destfile="${own}/ottla.zip" basedir="${ottla.files}" excludes="dist/*.cache" filesonly="true"
                     modificationtime="2026-01-01T00:00:00"/>
                <checksum file="${own}/ottla.zip" algorithm="SHA-256" fileext=".sha256" forceoverwrite="true"/>
                <copy file="${ottla.files}/LICENSE" todir="${meta}"/>
                <copy file="${ottla.files}/NOTICE" todir="${meta}"/>
                <concat destfile="${meta}/THIRD-PARTY-LICENSES.txt" encoding="UTF-8" outputencoding="UTF-8">
                  <header trimleading="yes">Gson, in the package dev.ottla.shaded.gson
                    Copyright 2008 Google Inc.
                    Licensed under the Apache License, Version 2.0, whose text is in the file LICENSE.

                  </header>
                  <file file="${ottla.files}/THIRD-PARTY-LICENSES.txt"/>
                </concat>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- `mvn spotless:apply` formats the sources. -->
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>3.11.0</version>
        <configuration>
          <java>
            <palantirJavaFormat>
              <version>2.103.0</version>
              <formatJavadoc>true</formatJavadoc>
            </palantirJavaFormat>
          </java>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-resources-plugin</artifactId>
        <version>3.3.1</version>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.14.0</version>
        <configuration>
          <proc>none</proc>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.5.3</version>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <version>3.4.2</version>
        <configuration>
          <!-- Otherwise a second build would shade the jar that is shaded already. -->
          <forceCreation>true</forceCreation>
          <archive>
            <manifestEntries>
              <Automatic-Module-Name>dev.ottla</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <!-- A Gson under its own name would clash with the user's, and change what Spring Boot configures. -->
        <artifactId>maven-shade-plugin</artifactId>
        <version>3.6.0</version>
        <executions>
          <execution>
            <goals><goal>shade</goal></goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <includes><include>com.google.code.gson:gson</include></includes>
              </artifactSet>
              <filters>
                <filter>
                  <artifact>com.google.code.gson:gson</artifact>
                  <includes><include>com/**</include></includes>
                </filter>
              </filters>
              <relocations>
                <relocation>
                  <pattern>com.google.gson</pattern>
                  <shadedPattern>dev.ottla.shaded.gson</shadedPattern>
                </relocation>
              </relocations>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Writes target/ottla.pom, which has the real version and no dependencies. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <version>1.7.3</version>
        <executions>
          <execution>
            <phase>package</phase>
            <goals><goal>flatten</goal></goals>
            <configuration>
              <flattenMode>ossrh</flattenMode>
              <outputDirectory>${project.build.directory}</outputDirectory>
              <flattenedPomFilename>ottla.pom</flattenedPomFilename>
              <pomElements>
                <dependencies>remove</dependencies>
                <profiles>remove</profiles>
                <url>interpolate</url>
                <developers>interpolate</developers>
                <scm>interpolate</scm>
              </pomElements>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- What Maven Central needs. scripts/release/central.js uploads the files. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-source-plugin</artifactId>
            <version>3.3.1</version>
            <executions>
              <execution><goals><goal>jar-no-fork</goal></goals></execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-javadoc-plugin</artifactId>
            <version>3.11.2</version>
            <configuration>
              <doclint>all,-missing</doclint>
              <!-- Some jars of Kafka cannot be modules. -->
              <legacyMode>true</legacyMode>
            </configuration>
            <executions>
              <execution><goals><goal>jar</goal></goals></execution>
            </executions>
          </plugin>
          <plugin>
            <!-- The key and its passphrase come from the variables MAVEN_GPG_KEY and MAVEN_GPG_PASSPHRASE. -->
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <configuration>
              <signer>bc</signer>
            </configuration>
            <executions>
              <execution><goals><goal>sign</goal></goals></execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
