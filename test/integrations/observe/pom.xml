<?xml version="1.0" encoding="UTF-8"?>
<!-- The class path of java/DruidElector.java: the official Java client, which Druid uses. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.leadership-journal</groupId>
  <artifactId>observe</artifactId>
  <version>0</version>
  <packaging>pom</packaging>

  <profiles>
    <profile>
      <id>druid</id>
      <dependencies>
        <dependency>
          <groupId>io.kubernetes</groupId>
          <artifactId>client-java-extended</artifactId>
          <version>19.0.0</version>
        </dependency>
      </dependencies>
    </profile>
  </profiles>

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
