<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.steelworks</groupId>
    <artifactId>steelworks</artifactId>
    <version>0.6.0-SNAPSHOT</version>
  </parent>
  <artifactId>cluster-core</artifactId>
  <name>Steelworks cluster-core</name>
  <description>Contracts, wire frames, Aeron transport, membership, jobs</description>

  <properties>
    <sbe.schema>${project.basedir}/src/main/sbe/steel-frames.xml</sbe.schema>
    <sbe.output>${project.build.directory}/generated-sources/sbe</sbe.output>
    <!-- The simulations are the longest tests, and in this order among the first. -->
    <surefire.runOrder>reversealphabetical</surefire.runOrder>
  </properties>

  <dependencies>
    <dependency><groupId>org.steelworks</groupId><artifactId>model</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-typed_2.13</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-cluster-typed_2.13</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-cluster-tools_2.13</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-typed_2.13</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-query_2.13</artifactId></dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId><artifactId>pekko-serialization-jackson_2.13</artifactId>
      <exclusions><exclusion><groupId>org.lz4</groupId><artifactId>lz4-java</artifactId></exclusion></exclusions>
    </dependency>
    <!-- The maintained fork of Pekko's discontinued org.lz4:lz4-java. -->
    <dependency><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-jdbc_2.13</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-slf4j_2.13</artifactId></dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>io.aeron</groupId><artifactId>aeron-client</artifactId></dependency>
    <dependency><groupId>io.aeron</groupId><artifactId>aeron-driver</artifactId></dependency>
    <dependency><groupId>org.agrona</groupId><artifactId>agrona</artifactId></dependency>
    <dependency><groupId>com.esotericsoftware</groupId><artifactId>kryo</artifactId></dependency>
    <dependency><groupId>org.conscrypt</groupId><artifactId>conscrypt-openjdk-uber</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-testkit-typed_2.13</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-testkit_2.13</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit6</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <testResources>
      <testResource><directory>src/test/resources</directory></testResource>
      <!-- The test kit is copied. With a test-jar dependency, "mvn compile" would fail in the plugins below, which resolve the test scope. -->
      <testResource>
        <directory>model/target/test-classes</directory>
        <includes><include>**/testkit/*</include><include>logback-test.xml</include></includes>
        <excludes><exclude>**/*Test.class</exclude><exclude>**/*Test$*.class</exclude></excludes>
      </testResource>
    </testResources>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId>
        <executions><execution><id>testkit</id><goals><goal>test-jar</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>frame-codecs</id><phase>generate-sources</phase><goals><goal>java</goal></goals>
            <configuration>
              <skip>${sbe.current}</skip>
              <includeProjectDependencies>false</includeProjectDependencies>
              <includePluginDependencies>true</includePluginDependencies>
              <mainClass>uk.co.real_logic.sbe.SbeTool</mainClass>
              <systemProperties>
                <systemProperty><key>sbe.output.dir</key><value>${sbe.output}</value></systemProperty>
                <systemProperty><key>sbe.target.language</key><value>Java</value></systemProperty>
                <systemProperty><key>sbe.validation.stop.on.error</key><value>true</value></systemProperty>
                <systemProperty><key>sbe.validation.warnings.fatal</key><value>true</value></systemProperty>
                <systemProperty><key>sbe.java.generate.interfaces</key><value>false</value></systemProperty>
              </systemProperties>
              <arguments><argument>${sbe.schema}</argument></arguments>
            </configuration>
          </execution>
        </executions>
        <dependencies>
          <dependency><groupId>uk.co.real-logic</groupId><artifactId>sbe-tool</artifactId><version>${sbe.version}</version></dependency>
        </dependencies>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <!-- Says whether the frame codecs are newer than their schema, so that an unchanged schema recompiles nothing. -->
          <execution>
            <id>frame-codecs-current</id><phase>initialize</phase><goals><goal>uptodate-property</goal></goals>
            <configuration>
              <name>sbe.current</name><value>true</value><else>false</else>
              <fileSet>
                <directory>${project.basedir}/src/main/sbe</directory>
                <outputDirectory>${sbe.output}</outputDirectory>
                <mapper><type>merge</type><to>org/steelworks/core/frame/sbe/DataFrameDecoder.java</to></mapper>
              </fileSet>
            </configuration>
          </execution>
          <execution>
            <id>frame-codecs-source</id><phase>generate-sources</phase><goals><goal>add-source</goal></goals>
            <configuration><sources><source>${sbe.output}</source></sources></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
