<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.steelworks</groupId>
    <artifactId>steelworks</artifactId>
    <version>0.3.0</version>
  </parent>
  <artifactId>ops</artifactId>
  <name>Steelworks ops</name>
  <description>The command line, its workflows, test clusters and benchmarks</description>

  <dependencies>
    <dependency><groupId>org.steelworks</groupId><artifactId>run</artifactId></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>node</artifactId></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>serve</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.jline</groupId><artifactId>jline</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>cluster-core</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>run</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>node</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>serve</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-testkit-typed_2.13</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.sshd</groupId><artifactId>sshd-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.microsoft.playwright</groupId><artifactId>playwright</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.deque.html.axe-core</groupId><artifactId>playwright</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <environmentVariables>
            <!-- The processes that these tests start live for seconds: the second compiler costs more than half of them. -->
            <JDK_JAVA_OPTIONS>-XX:TieredStopAtLevel=${steel.test.child-tier}</JDK_JAVA_OPTIONS>
          </environmentVariables>
          <systemPropertyVariables>
            <!-- HubHttp sets this, but Java reads it once: an earlier test in the same JVM may have opened a URL already. -->
            <jdk.http.auth.tunneling.disabledSchemes>none</jdk.http.auth.tunneling.disabledSchemes>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <mainClass>org.steelworks.ops.cli.SteelMain</mainClass>
              <!-- The launcher takes its class path from here. -->
              <addClasspath>true</addClasspath>
              <classpathLayoutType>repository</classpathLayoutType>
            </manifest>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
