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
  <artifactId>data-actors</artifactId>
  <name>Steelworks data-actors</name>
  <description>Corpora to cleaned documents, tokens, shards and blocks</description>

  <dependencies>
    <dependency><groupId>org.steelworks</groupId><artifactId>cluster-core</artifactId></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>text</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-stream-typed_2.13</artifactId></dependency>
    <dependency><groupId>com.ibm.icu</groupId><artifactId>icu4j</artifactId></dependency>
    <dependency><groupId>org.jsoup</groupId><artifactId>jsoup</artifactId></dependency>
    <dependency><groupId>org.netpreserve</groupId><artifactId>jwarc</artifactId></dependency>
    <dependency><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId></dependency>
    <dependency><groupId>org.apache.commons</groupId><artifactId>commons-compress</artifactId></dependency>
    <dependency><groupId>commons-codec</groupId><artifactId>commons-codec</artifactId></dependency>
    <dependency><groupId>org.apache.commons</groupId><artifactId>commons-csv</artifactId></dependency>
    <dependency><groupId>org.apache.tika</groupId><artifactId>tika-core</artifactId></dependency>
    <dependency><groupId>org.apache.tika</groupId><artifactId>tika-parser-microsoft-module</artifactId></dependency>
    <dependency><groupId>org.apache.tika</groupId><artifactId>tika-parser-miscoffice-module</artifactId></dependency>
    <dependency><groupId>org.apache.tika</groupId><artifactId>tika-parser-pdf-module</artifactId></dependency>
    <dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-to-slf4j</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.tukaani</groupId><artifactId>xz</artifactId></dependency>
    <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-column</artifactId></dependency>
    <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-format-structures</artifactId></dependency>
    <dependency><groupId>org.apache.arrow</groupId><artifactId>arrow-format</artifactId></dependency>
    <dependency><groupId>org.apache.poi</groupId><artifactId>poi</artifactId></dependency>
    <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>cluster-core</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>text</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-testkit-typed_2.13</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-stream-testkit_2.13</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <testResources>
      <testResource><directory>src/test/resources</directory></testResource>
      <!-- The filters' tests open these models as files, which a test jar cannot provide. -->
      <testResource>
        <directory>text/src/test/resources</directory>
        <includes><include>fasttext/**</include><include>perplexity/**</include></includes>
      </testResource>
    </testResources>
  </build>
</project>
