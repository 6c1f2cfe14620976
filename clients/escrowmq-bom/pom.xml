<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!-- No parent: the parent manages the server's dependency versions, and applications would import them too. -->
  <groupId>io.escrowmq</groupId>
  <artifactId>escrowmq-bom</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>EscrowMQ :: escrowmq-bom</name>
  <description>The versions of all EscrowMQ artifacts for applications.</description>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.escrowmq</groupId>
        <artifactId>escrowmq-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.escrowmq</groupId>
        <artifactId>escrowmq-light</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.escrowmq</groupId>
        <artifactId>escrowmq-inbox</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.escrowmq</groupId>
        <artifactId>escrowmq-saga</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.escrowmq</groupId>
        <artifactId>escrowmq-stream-coordinator</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.escrowmq</groupId>
        <artifactId>escrowmq-streams</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.escrowmq</groupId>
        <artifactId>escrowmq-spring</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.escrowmq</groupId>
        <artifactId>escrowmq-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.escrowmq</groupId>
        <artifactId>escrowmq-spring-boot-3-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.escrowmq</groupId>
        <artifactId>escrowmq-test</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.escrowmq</groupId>
        <artifactId>escrowmq-openmessaging-core</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.escrowmq</groupId>
        <artifactId>escrowmq-openmessaging</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.escrowmq</groupId>
        <artifactId>escrowmq-openmessaging-pubsub</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>
</project>
