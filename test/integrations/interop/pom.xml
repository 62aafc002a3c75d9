<?xml version="1.0" encoding="UTF-8"?>
<!--
  What Flink's readers run with, by version of Flink: `mvn -P flink-2 dependency:build-classpath`. The tests ask Maven
  for it and compile the programs themselves; nothing else is built here.

  What is excluded is what a process needs that does more than look for its leaders.
-->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.leadership-journal</groupId>
  <artifactId>interop</artifactId>
  <version>0</version>
  <packaging>pom</packaging>

  <profiles>
    <profile>
      <id>flink-1.20</id>
      <properties>
        <flink.version>1.20.5</flink.version>
        <!-- Not every release of 1.20 has it. -->
        <flink.kubernetes.version>1.20.1</flink.kubernetes.version>
      </properties>
    </profile>
    <profile>
      <id>flink-2</id>
      <properties>
        <flink.version>2.3.0</flink.version>
        <flink.kubernetes.version>2.3.0</flink.kubernetes.version>
      </properties>
    </profile>
  </profiles>

  <dependencies>
    <dependency>
      <groupId>org.apache.flink</groupId>
      <artifactId>flink-runtime</artifactId>
      <version>${flink.version}</version>
      <exclusions>
        <exclusion><groupId>at.yawk.lz4</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>com.esotericsoftware</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>com.esotericsoftware.kryo</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>com.google.code.findbugs</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>commons-cli</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>commons-collections</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>commons-io</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>org.apache.commons</groupId><artifactId>commons-compress</artifactId></exclusion>
        <exclusion><groupId>org.apache.commons</groupId><artifactId>commons-text</artifactId></exclusion>
        <exclusion><groupId>org.apache.flink</groupId><artifactId>flink-connector-datagen</artifactId></exclusion>
        <exclusion><groupId>org.apache.flink</groupId><artifactId>flink-datastream-api</artifactId></exclusion>
        <exclusion><groupId>org.apache.flink</groupId><artifactId>flink-hadoop-fs</artifactId></exclusion>
        <exclusion><groupId>org.apache.flink</groupId><artifactId>flink-java</artifactId></exclusion>
        <exclusion><groupId>org.apache.flink</groupId><artifactId>flink-queryable-state-client-java</artifactId></exclusion>
        <exclusion><groupId>org.apache.flink</groupId><artifactId>flink-rpc-akka-loader</artifactId></exclusion>
        <exclusion><groupId>org.apache.flink</groupId><artifactId>flink-shaded-netty</artifactId></exclusion>
        <exclusion><groupId>org.javassist</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>org.roaringbitmap</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>org.xerial.snappy</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>tools.profiler</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.flink</groupId>
      <artifactId>flink-core-api</artifactId>
      <version>${flink.version}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.flink</groupId>
      <artifactId>flink-kubernetes</artifactId>
      <version>${flink.kubernetes.version}</version>
      <exclusions>
        <exclusion><groupId>com.google.code.findbugs</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>1.7.36</version>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>
