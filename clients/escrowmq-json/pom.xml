<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.escrowmq</groupId>
    <artifactId>escrowmq</artifactId>
    <version>2.0.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>escrowmq-json</artifactId>
  <name>EscrowMQ :: escrowmq-json</name>
  <description>For the other libraries: writes and reads JSON payloads with Jackson, and refuses those that would lose or change a value.</description>

  <properties>
    <maven.javadoc.skip>false</maven.javadoc.skip>
    <!-- The oldest supported Jackson, which Spring Boot has. The tests of sagas and streams use the latest. -->
    <jackson.version>${boot-jackson.version}</jackson.version>
    <jackson-annotations.version>${boot-jackson-annotations.version}</jackson-annotations.version>
    <jackson-2.version>2.21.4</jackson-2.version>
  </properties>

  <!-- The application brings one of the two versions of Jackson. -->
  <dependencies>
    <dependency>
      <groupId>tools.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <version>${jackson-2.version}</version>
      <optional>true</optional>
    </dependency>
  </dependencies>
</project>
