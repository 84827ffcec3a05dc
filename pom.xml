<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>org.steelworks</groupId>
  <artifactId>steelworks</artifactId>
  <version>0.6.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Steelworks</name>
  <description>Language models from scratch on a fault-tolerant actor cluster</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>

  <modules>
    <module>cluster-core/model</module>
    <module>cluster-core</module>
    <module>data-actors/text</module>
    <module>data-actors</module>
    <module>gpu-actors</module>
    <module>checkpoint</module>
    <module>eval</module>
    <module>ops/run</module>
    <module>ops/node</module>
    <module>ops/serve</module>
    <module>ops/lab</module>
    <module>ops</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <pekko.version>1.7.0</pekko.version>
    <pekko-http.version>1.4.2</pekko-http.version>
    <pekko-jdbc.version>1.1.1</pekko-jdbc.version>
    <aeron.version>1.54.4</aeron.version>
    <agrona.version>2.7.2</agrona.version>
    <sbe.version>1.38.1</sbe.version>
    <kryo.version>5.7.1</kryo.version>
    <conscrypt.version>2.10.0</conscrypt.version>
    <!-- These two move together, and libtorch decides the bits of stored runs. -->
    <djl.version>0.36.0</djl.version>
    <pytorch.version>2.7.1</pytorch.version>
    <pytorch.classifier>linux-x86_64</pytorch.classifier>
    <jackson.version>2.23.1</jackson.version>
    <!-- Tika 4 changes the text of documents with embedded files: it names them embedded-0.docx instead of file_0.docx. -->
    <tika.version>3.4.0</tika.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <parquet.version>1.18.2</parquet.version>
    <aws.version>2.61.10</aws.version>
    <record-builder.version>53</record-builder.version>
    <micrometer.version>1.18.1</micrometer.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.10</logback.version>
    <junit.version>6.1.3</junit.version>
    <assertj.version>3.27.7</assertj.version>
    <archunit.version>1.5.1</archunit.version>
    <awaitility.version>4.4.1</awaitility.version>
    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>

    <!-- What the JVM of a test must open: Agrona's Unsafe access and the node's large direct buffers. -->
    <steel.test.jvm>--add-opens java.base/jdk.internal.module=ALL-UNNAMED --add-opens java.base/jdk.internal.misc=ALL-UNNAMED --add-opens java.base/java.nio=ALL-UNNAMED --add-opens java.base/sun.nio.ch=ALL-UNNAMED --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -XX:MaxDirectMemorySize=4g -Xmx2g -Djava.net.preferIPv4Stack=true</steel.test.jvm>
    <!-- These save CPU time. G1's barriers are slow in C1's code, and with C1 alone the JVM would choose a code cache that the
         tests overflow. Child processes still verify their bytecode. -->
    <steel.test.speed>-XX:+UseSerialGC -Xms768m -XX:ReservedCodeCacheSize=240m -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote</steel.test.speed>
    <!-- Most tests end before the second compiler has paid off, and on two cores it takes half of the processor time.
         The long forms set 4. So do the simulations and the module gpu-actors in the full tier. -->
    <steel.test.tier>1</steel.test.tier>
    <steel.test.child-tier>1</steel.test.child-tier>
    <!-- A missing path such as a/b is also a hub name: ordinary tests must not ask a hub for it. -->
    <steel.test.offline>1</steel.test.offline>
    <steel.goldens/>
    <steel.mutations/>
    <steel.test.forks>1</steel.test.forks>
    <!-- Each module picks the direction that starts its longest tests early, so that both forks finish together. -->
    <surefire.runOrder>alphabetical</surefire.runOrder>
    <!-- The needs-* tags that steel test leaves out, because the user or the machine cannot meet them. -->
    <steel.test.unmet/>
    <surefire.groups/>
    <surefire.excludedGroups>goldens,long,real,cuda</surefire.excludedGroups>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-bom_2.13</artifactId><version>${pekko.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.fasterxml.jackson</groupId><artifactId>jackson-bom</artifactId><version>${jackson.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>

      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <!-- Tika brings these two, and all Bouncy Castle jars must have one version. -->
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcprov-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcjmail-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>model</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>cluster-core</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>cluster-core</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>text</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>text</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>checkpoint</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>data-actors</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>gpu-actors</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>checkpoint</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>eval</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>run</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>run</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>node</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>node</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>serve</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>serve</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>org.steelworks</groupId><artifactId>lab</artifactId><version>${project.version}</version></dependency>

      <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-jdbc_2.13</artifactId><version>${pekko-jdbc.version}</version></dependency>
      <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-http_2.13</artifactId><version>${pekko-http.version}</version></dependency>
      <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-http-core_2.13</artifactId><version>${pekko-http.version}</version></dependency>

      <!-- Pekko's modules ask for different versions. -->
      <dependency><groupId>org.scala-lang</groupId><artifactId>scala-library</artifactId><version>2.13.18</version></dependency>
      <dependency><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId><version>1.17.1</version></dependency>
      <dependency><groupId>org.agrona</groupId><artifactId>agrona</artifactId><version>${agrona.version}</version></dependency>
      <dependency><groupId>io.aeron</groupId><artifactId>aeron-client</artifactId><version>${aeron.version}</version></dependency>
      <dependency><groupId>io.aeron</groupId><artifactId>aeron-driver</artifactId><version>${aeron.version}</version></dependency>
      <dependency><groupId>uk.co.real-logic</groupId><artifactId>sbe-tool</artifactId><version>${sbe.version}</version></dependency>
      <dependency><groupId>com.esotericsoftware</groupId><artifactId>kryo</artifactId><version>${kryo.version}</version></dependency>
      <dependency><groupId>org.conscrypt</groupId><artifactId>conscrypt-openjdk-uber</artifactId><version>${conscrypt.version}</version></dependency>

      <dependency><groupId>ai.djl.pytorch</groupId><artifactId>pytorch-engine</artifactId><version>${djl.version}</version></dependency>
      <dependency><groupId>ai.djl.pytorch</groupId><artifactId>pytorch-jni</artifactId><version>${pytorch.version}-${djl.version}</version></dependency>
      <dependency><groupId>ai.djl.pytorch</groupId><artifactId>pytorch-native-cpu</artifactId><version>${pytorch.version}</version><classifier>${pytorch.classifier}</classifier></dependency>
      <dependency><groupId>net.java.dev.jna</groupId><artifactId>jna</artifactId><version>5.19.1</version></dependency>
      <dependency><groupId>ai.djl.huggingface</groupId><artifactId>tokenizers</artifactId><version>${djl.version}</version></dependency>

      <!-- as Micrometer has it -->
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>1.0.1</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-to-slf4j</artifactId><version>2.26.1</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>4.7.7</version></dependency>
      <dependency><groupId>org.jline</groupId><artifactId>jline</artifactId><version>4.7.1</version></dependency>
      <!-- Some versions of H2, such as 2.5.252, lose commits when the process is killed. JournalCrashTest detects that. -->
      <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><version>2.6.260</version></dependency>
      <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>42.7.15</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${micrometer.version}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><version>${micrometer.version}</version></dependency>
      <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>2.2.2</version></dependency>
      <!-- Lucene 10 cannot minimize an automaton, so schemas that fit our size limits would be refused. -->
      <dependency><groupId>org.apache.lucene</groupId><artifactId>lucene-core</artifactId><version>9.12.3</version></dependency>
      <dependency><groupId>de.bwaldvogel</groupId><artifactId>liblinear</artifactId><version>2.44</version></dependency>
      <dependency><groupId>org.jsoup</groupId><artifactId>jsoup</artifactId><version>1.24.1</version></dependency>
      <dependency><groupId>org.netpreserve</groupId><artifactId>jwarc</artifactId><version>0.37.0</version></dependency>
      <!-- ICU 79 folds 117 more characters and has more letters, which would change decontamination and added tokens. -->
      <dependency><groupId>com.ibm.icu</groupId><artifactId>icu4j</artifactId><version>76.1</version></dependency>
      <dependency><groupId>com.dynatrace.hash4j</groupId><artifactId>hash4j</artifactId><version>0.32.0</version></dependency>
      <dependency><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId><version>1.6.0-3</version></dependency>
      <dependency><groupId>org.apache.commons</groupId><artifactId>commons-compress</artifactId><version>1.28.0</version></dependency>
      <dependency><groupId>commons-codec</groupId><artifactId>commons-codec</artifactId><version>1.23.0</version></dependency>
      <dependency><groupId>commons-io</groupId><artifactId>commons-io</artifactId><version>2.22.0</version></dependency>
      <dependency><groupId>org.apache.commons</groupId><artifactId>commons-csv</artifactId><version>1.14.1</version></dependency>
      <dependency><groupId>org.apache.tika</groupId><artifactId>tika-core</artifactId><version>${tika.version}</version></dependency>
      <dependency><groupId>org.apache.tika</groupId><artifactId>tika-parser-pdf-module</artifactId><version>${tika.version}</version></dependency>
      <dependency><groupId>org.apache.tika</groupId><artifactId>tika-parser-miscoffice-module</artifactId><version>${tika.version}</version></dependency>
      <dependency>
        <groupId>org.apache.tika</groupId><artifactId>tika-parser-microsoft-module</artifactId><version>${tika.version}</version>
        <exclusions>
          <exclusion><groupId>com.healthmarketscience.jackcess</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>com.pff</groupId><artifactId>*</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency><groupId>org.tukaani</groupId><artifactId>xz</artifactId><version>1.13</version></dependency>
      <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-column</artifactId><version>${parquet.version}</version></dependency>
      <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-format-structures</artifactId><version>${parquet.version}</version></dependency>
      <dependency><groupId>org.apache.arrow</groupId><artifactId>arrow-format</artifactId><version>20.0.0</version></dependency>
      <!-- Tika brings the other POI modules in this version. It needs poi-ooxml-full for Office files embedded in RTF. -->
      <dependency><groupId>org.apache.poi</groupId><artifactId>poi</artifactId><version>5.5.1</version></dependency>
      <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>1.1.10.13</version></dependency>

      <dependency><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId><version>${aws.version}</version></dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId><version>${aws.version}</version>
        <exclusions>
          <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId><artifactId>sts</artifactId><version>${aws.version}</version>
        <exclusions>
          <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
        </exclusions>
      </dependency>

      <!-- Only tests use the libraries below. They are not shipped. -->
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit6</artifactId><version>${archunit.version}</version></dependency>
      <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>${awaitility.version}</version></dependency>
      <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><version>3.0.9</version></dependency>
      <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><version>0.30.0</version></dependency>
      <dependency><groupId>org.apache.sshd</groupId><artifactId>sshd-core</artifactId><version>2.21.0</version></dependency>
      <dependency><groupId>org.webjars.npm</groupId><artifactId>uplot</artifactId><version>1.6.30</version></dependency>
      <dependency><groupId>com.microsoft.playwright</groupId><artifactId>playwright</artifactId><version>1.66.1</version></dependency>
      <!-- only the script axe.min.js in it is used -->
      <dependency>
        <groupId>com.deque.html.axe-core</groupId><artifactId>playwright</artifactId><version>4.11.3</version>
        <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <!-- Only the compiler reads @RecordBuilder, so this library is not shipped. -->
    <dependency>
      <groupId>io.soabase.record-builder</groupId><artifactId>record-builder-core</artifactId>
      <version>${record-builder.version}</version><scope>provided</scope>
    </dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-site-plugin</artifactId><version>3.22.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.8.1</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId><artifactId>build-helper-maven-plugin</artifactId><version>3.9.1</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version>
          <configuration>
            <release>${maven.compiler.release}</release>
            <parameters>true</parameters>
            <compilerArgs>
              <!-- Concatenate with StringBuilder: the dynamic form generates classes on first use, which slows every command's start. -->
              <arg>-XDstringConcat=inline</arg>
            </compilerArgs>
            <proc>none</proc>
          </configuration>
          <executions>
            <!-- Generates the "with" methods of the records that have the annotation @RecordBuilder. -->
            <execution>
              <id>default-compile</id>
              <configuration>
                <proc combine.self="override"/>
                <annotationProcessorPaths>
                  <path>
                    <groupId>io.soabase.record-builder</groupId><artifactId>record-builder-processor</artifactId>
                    <version>${record-builder.version}</version>
                  </path>
                </annotationProcessorPaths>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version>
          <configuration>
            <argLine>${steel.test.jvm} ${steel.test.speed} -XX:TieredStopAtLevel=${steel.test.tier}</argLine>
            <forkCount>${steel.test.forks}</forkCount>
            <groups>${surefire.groups}</groups>
            <excludedGroups>${surefire.excludedGroups},${steel.test.unmet}</excludedGroups>
            <reportsDirectory>${project.basedir}/target/surefire-reports</reportsDirectory>
            <trimStackTrace>false</trimStackTrace>
            <reportFormat>plain</reportFormat>
            <forkedProcessExitTimeoutInSeconds>60</forkedProcessExitTimeoutInSeconds>
            <systemPropertyVariables>
              <!-- The folder of a failed test keeps the logs of its nodes. -->
              <junit.jupiter.tempdir.cleanup.mode.default>on_success</junit.jupiter.tempdir.cleanup.mode.default>
              <!-- C1 has no fast SHA-256, so the usual 10,000 rounds for each key store dominate the tests of TLS. -->
              <keystore.pkcs12.certPbeIterationCount>100</keystore.pkcs12.certPbeIterationCount>
              <keystore.pkcs12.keyPbeIterationCount>100</keystore.pkcs12.keyPbeIterationCount>
              <keystore.pkcs12.macIterationCount>100</keystore.pkcs12.macIterationCount>
              <steel.goldens>${steel.goldens}</steel.goldens>
              <steel.home>${maven.multiModuleProjectDirectory}</steel.home>
            </systemPropertyVariables>
            <environmentVariables>
              <OMP_NUM_THREADS>1</OMP_NUM_THREADS>
              <MKL_NUM_THREADS>1</MKL_NUM_THREADS>
              <MALLOC_ARENA_MAX>1</MALLOC_ARENA_MAX>
              <AWS_EC2_METADATA_DISABLED>true</AWS_EC2_METADATA_DISABLED>
              <DJL_OFFLINE>true</DJL_OFFLINE>
              <HF_HUB_OFFLINE>${steel.test.offline}</HF_HUB_OFFLINE>
              <OPT_OUT_TRACKING>true</OPT_OUT_TRACKING>
            </environmentVariables>
          </configuration>
        </plugin>
        <plugin>
          <!-- steel test runs it with targetClasses, targetTests and steel.mutations. It takes the JVM's flags from Surefire. -->
          <groupId>org.pitest</groupId><artifactId>pitest-maven</artifactId><version>1.30.2</version>
          <configuration>
            <excludedTestClasses><name>*SimulationTest</name><name>*ScenarioTest</name><name>*ActorTest</name><name>*SystemTest</name></excludedTestClasses>
            <excludedGroups><group>goldens</group><group>long</group><group>real</group><group>cuda</group></excludedGroups>
            <jvmArgs><arg>-XX:TieredStopAtLevel=1</arg><arg>-Dsteel.home=${maven.multiModuleProjectDirectory}</arg></jvmArgs>
            <threads>2</threads>
            <!-- The modules that the mutated one depends on have no mutants. -->
            <failWhenNoMutations>false</failWhenNoMutations>
            <outputFormats><format>HTML</format><format>CSV</format></outputFormats>
            <reportsDirectory>${project.basedir}/target/pit-reports/${steel.mutations}</reportsDirectory>
          </configuration>
          <dependencies>
            <dependency><groupId>org.pitest</groupId><artifactId>pitest-junit5-plugin</artifactId><version>1.2.3</version></dependency>
          </dependencies>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId><version>3.12.0</version>
          <configuration>
            <java>
              <includes><include>src/*/java/**/*.java</include></includes>
              <!-- This step also removes unused imports. -->
              <palantirJavaFormat><version>2.103.0</version></palantirJavaFormat>
              <trimTrailingWhitespace/>
              <endWithNewline/>
            </java>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-enforcer-plugin</artifactId><version>3.8.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>toolchain</id><goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireJavaVersion><version>[25,)</version><message>Steelworks builds with JDK 25 or newer: set JAVA_HOME to one.</message></requireJavaVersion>
                <requireMavenVersion><version>[3.10,)</version><message>Steelworks builds with Maven 3.10 or newer: see docs/guides/installation.md.</message></requireMavenVersion>
                <requirePluginVersions><unCheckedPluginList>org.apache.maven.plugins:maven-site-plugin</unCheckedPluginList></requirePluginVersions>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId></plugin>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-surefire-plugin</artifactId></plugin>
      <plugin><groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId></plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- libtorch is the only library with a separate jar for each architecture. -->
      <id>aarch64</id>
      <activation><os><arch>aarch64</arch></os></activation>
      <properties><pytorch.classifier>linux-aarch64</pytorch.classifier></properties>
    </profile>
    <profile>
      <!-- A test that is asked for by name runs even where it is tagged long. -->
      <id>named-tests</id>
      <activation><property><name>test</name></property></activation>
      <properties><surefire.excludedGroups>goldens,real,cuda</surefire.excludedGroups></properties>
    </profile>
    <profile>
      <!-- Error Prone and the formatter use javac's internals, which change with each JDK: they run on JDK 25 only. -->
      <id>newer-jdk</id>
      <activation><jdk>[26,)</jdk></activation>
      <properties><spotless.check.skip>true</spotless.check.skip></properties>
    </profile>
  </profiles>
</project>
