<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.github.leadership-journal</groupId>
    <artifactId>journald-parent</artifactId>
    <version>0.9.0-SNAPSHOT</version>
  </parent>

  <artifactId>journald-druid</artifactId>
  <name>journald for Druid</name>
  <description>Lets a Druid node that can't work give way to one that can.</description>

  <properties>
    <maven.compiler.release>11</maven.compiler.release>
    <druid.version>33.0.0</druid.version>
    <!-- As in that Druid. -->
    <curator.version>5.5.0</curator.version>
    <guice.version>5.1.0</guice.version>
  </properties>

  <!-- Druid's dependencies ask for a range of versions, which takes a look at every repository. -->
  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>com.google.inject</groupId>
        <artifactId>guice</artifactId>
        <version>${guice.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.github.leadership-journal</groupId>
      <artifactId>journald-client</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.druid</groupId>
      <artifactId>druid-server</artifactId>
      <version>${druid.version}</version>
      <scope>provided</scope>
      <exclusions>
        <!-- Metrics of the host, in a repository that is no more. -->
        <exclusion>
          <groupId>org.hyperic</groupId>
          <artifactId>sigar</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.curator</groupId>
      <artifactId>curator-test</artifactId>
      <version>${curator.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>
