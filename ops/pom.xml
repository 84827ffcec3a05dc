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
  <artifactId>ops</artifactId>
  <name>Steelworks ops</name>
  <description>The command line and its workflows</description>

  <dependencies>
    <dependency><groupId>org.steelworks</groupId><artifactId>run</artifactId></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>node</artifactId></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>serve</artifactId></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>lab</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.jline</groupId><artifactId>jline</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>cluster-core</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>text</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>checkpoint</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>run</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>node</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.steelworks</groupId><artifactId>serve</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-testkit-typed_2.13</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.sshd</groupId><artifactId>sshd-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.microsoft.playwright</groupId><artifactId>playwright</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.deque.html.axe-core</groupId><artifactId>playwright</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit6</artifactId><scope>test</scope></dependency>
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

  <profiles>
    <profile>
      <!-- -Dsteel.checks compiles the sources of all modules once more, with Error Prone, and fails on any warning. One call
           of javac checks them all, because each call loads Error Prone anew and the JVM must then compile it again.
           It ignores -Dmaven.test.skip, with which steel test protects the classes of its running tests. -->
      <id>checks</id>
      <activation><jdk>[25,26)</jdk><property><name>steel.checks</name></property></activation>
      <properties>
        <steel.root>${project.basedir}/..</steel.root>
        <steel.errorprone>-Xplugin:ErrorProne -XepExcludedPaths:.*/generated-sources/.* -XepDisableWarningsInGeneratedCode -Xep:MissingSummary:OFF -Xep:FutureReturnValueIgnored:ERROR -Xep:NonFinalStaticField:ERROR -Xep:MissingCasesInEnumSwitch:ERROR -Xep:CatchAndPrintStackTrace:ERROR -Xep:EmptyCatch:ERROR -Xep:DefaultCharset:ERROR -Xep:UnusedVariable:ERROR -Xep:UnusedMethod:ERROR -Xep:InvalidBlockTag:OFF -Xep:StringSplitter:OFF -Xep:EqualsGetClass:OFF -Xep:AddressSelection:OFF -Xep:ArrayRecordComponent:OFF -Xep:AnnotateFormatMethod:OFF -Xep:InlineFormatString:OFF -Xep:MixedMutabilityReturnType:OFF -Xep:BadImport:OFF -Xep:ByteBufferBackingArray:OFF -Xep:EnumOrdinal:OFF -Xep:FloatingPointLiteralPrecision:OFF -Xep:IdentityHashMapUsage:OFF -Xep:ImmutableEnumChecker:OFF -Xep:LongDoubleConversion:OFF -Xep:RedundantControlFlow:OFF -Xep:StringConcatToTextBlock:OFF -Xep:SystemConsoleNull:OFF -Xep:IntLongMath:ERROR -Xep:NarrowCalculation:ERROR -Xep:OperatorPrecedence:ERROR -Xep:ReferenceEquality:ERROR -Xep:StreamResourceLeak:ERROR -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true</steel.errorprone>
      </properties>
      <dependencies>
        <!-- The tests of cluster-core need it. -->
        <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-testkit_2.13</artifactId><scope>test</scope></dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution>
                <id>error-prone</id><phase>test-compile</phase><goals><goal>testCompile</goal></goals>
                <configuration>
                  <compileSourceRoots>
                    <root>${steel.root}/cluster-core/model/src/main/java</root>
                    <root>${steel.root}/cluster-core/model/src/test/java</root>
                    <root>${steel.root}/cluster-core/src/main/java</root>
                    <root>${steel.root}/cluster-core/src/test/java</root>
                    <root>${steel.root}/data-actors/text/src/main/java</root>
                    <root>${steel.root}/data-actors/text/src/test/java</root>
                    <root>${steel.root}/data-actors/src/main/java</root>
                    <root>${steel.root}/data-actors/src/test/java</root>
                    <root>${steel.root}/gpu-actors/src/main/java</root>
                    <root>${steel.root}/gpu-actors/src/test/java</root>
                    <root>${steel.root}/checkpoint/src/main/java</root>
                    <root>${steel.root}/checkpoint/src/test/java</root>
                    <root>${steel.root}/eval/src/main/java</root>
                    <root>${steel.root}/eval/src/test/java</root>
                    <root>${steel.root}/ops/run/src/main/java</root>
                    <root>${steel.root}/ops/run/src/test/java</root>
                    <root>${steel.root}/ops/node/src/main/java</root>
                    <root>${steel.root}/ops/node/src/test/java</root>
                    <root>${steel.root}/ops/serve/src/main/java</root>
                    <root>${steel.root}/ops/serve/src/test/java</root>
                    <root>${steel.root}/ops/lab/src/main/java</root>
                    <root>${steel.root}/ops/lab/src/test/java</root>
                    <root>${steel.root}/ops/src/main/java</root>
                    <root>${steel.root}/ops/src/test/java</root>
                  </compileSourceRoots>
                  <testExcludes><exclude>**/Simd*.java</exclude></testExcludes>
                  <outputDirectory>${project.build.directory}/checked</outputDirectory>
                  <skip>false</skip>
                  <!-- Only the sources that are newer than their checked classes are compiled. -->
                  <useIncrementalCompilation>false</useIncrementalCompilation>
                  <failOnWarning>true</failOnWarning>
                  <!-- javac honours -XDignore.symbol.file only through its legacy API, and without the release option. -->
                  <forceLegacyJavacApi>true</forceLegacyJavacApi>
                  <release combine.self="override"/>
                  <source>${maven.compiler.release}</source>
                  <target>${maven.compiler.release}</target>
                  <compilerArgs combine.self="override">
                    <!-- The only way to silence the warning about sun.misc.Signal, which has no public replacement. -->
                    <arg>-XDignore.symbol.file</arg>
                    <arg>-Xmaxwarns</arg><arg>5000</arg>
                    <arg>-XDcompilePolicy=simple</arg>
                    <arg>--should-stop=ifError=FLOW</arg>
                    <arg>${steel.errorprone}</arg>
                  </compilerArgs>
                  <annotationProcessorPaths>
                    <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
                    <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
                  </annotationProcessorPaths>
                </configuration>
              </execution>
              <!-- javac always warns about the Vector API, so only errors fail these files. -->
              <execution>
                <id>error-prone-vector-kernels</id><phase>test-compile</phase><goals><goal>testCompile</goal></goals>
                <configuration>
                  <compileSourceRoots><root>${steel.root}/gpu-actors/src/main/java</root></compileSourceRoots>
                  <testIncludes><include>**/Simd*.java</include></testIncludes>
                  <outputDirectory>${project.build.directory}/checked</outputDirectory>
                  <skip>false</skip>
                  <useIncrementalCompilation>false</useIncrementalCompilation>
                  <release combine.self="override"/>
                  <source>${maven.compiler.release}</source>
                  <target>${maven.compiler.release}</target>
                  <compilerArgs combine.self="override">
                    <arg>--add-modules=jdk.incubator.vector</arg>
                    <arg>-XDcompilePolicy=simple</arg>
                    <arg>--should-stop=ifError=FLOW</arg>
                    <arg>${steel.errorprone}</arg>
                  </compilerArgs>
                  <annotationProcessorPaths>
                    <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
                    <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
                  </annotationProcessorPaths>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
