<?xml version="1.0" encoding="UTF-8"?>
<!--
  The newest release of Druid, without its engines for SQL and multi-stage
  queries, which take no part in an election. The servers name three modules
  of those, so empty ones are compiled from this directory.
-->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.github.leadership-journal</groupId>
  <artifactId>druidha-newest</artifactId>
  <version>0</version>
  <packaging>pom</packaging>

  <properties>
    <druid.version>37.0.0</druid.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>com.fasterxml.jackson.jaxrs</groupId>
        <artifactId>jackson-jaxrs-smile-provider</artifactId>
        <version>2.19.4</version>
      </dependency>
      <dependency>
        <groupId>org.apache.druid</groupId>
        <artifactId>druid</artifactId>
        <version>${druid.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.apache.druid</groupId>
      <artifactId>druid-services</artifactId>
      <version>${druid.version}</version>
      <exclusions>
        <exclusion><groupId>org.hyperic</groupId><artifactId>sigar</artifactId></exclusion>
        <exclusion><groupId>org.apache.druid</groupId><artifactId>druid-sql</artifactId></exclusion>
        <exclusion><groupId>org.apache.druid</groupId><artifactId>druid-multi-stage-query</artifactId></exclusion>
      </exclusions>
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
