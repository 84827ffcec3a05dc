<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.steelworks</groupId>
    <artifactId>steelworks</artifactId>
    <version>0.6.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>run</artifactId>
  <name>Steelworks run</name>
  <description>A run's folder, child processes, example data, and clients of the hub, S3, MLflow and webhooks</description>

  <dependencies>
    <dependency><groupId>org.steelworks</groupId><artifactId>cluster-core</artifactId></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>data-actors</artifactId></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>gpu-actors</artifactId></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>checkpoint</artifactId></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>eval</artifactId></dependency>
    <dependency><groupId>net.java.dev.jna</groupId><artifactId>jna</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-http_2.13</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId></dependency>
    <!-- The SDK needs it for credentials that assume a role. -->
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>sts</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>cluster-core</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>text</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-testkit-typed_2.13</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.microsoft.playwright</groupId><artifactId>playwright</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory><excludes><exclude>steel-version.properties</exclude></excludes></resource>
      <resource><directory>src/main/resources</directory><filtering>true</filtering><includes><include>steel-version.properties</include></includes></resource>
    </resources>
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
        <executions><execution><id>testkit</id><goals><goal>test-jar</goal></goals></execution></executions>
      </plugin>
    </plugins>
  </build>
</project>
