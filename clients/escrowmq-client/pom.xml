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

  <artifactId>escrowmq-client</artifactId>
  <name>EscrowMQ :: escrowmq-client</name>
  <description>Multi-message transactions for applications that use the official RocketMQ client.</description>

  <properties>
    <errorprone.unnamed-variables>OFF</errorprone.unnamed-variables>
    <!-- The official client exposes its connections only through deprecated methods. -->
    <xlint.extra>,-deprecation</xlint.extra>
    <maven.javadoc.skip>false</maven.javadoc.skip>
    <escrowmq.client-side>true</escrowmq.client-side>
    <netty.version>4.1.130.Final</netty.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>escrowmq-light</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.rocketmq</groupId>
      <artifactId>rocketmq-client</artifactId>
      <version>${rocketmq-client-5x.version}</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
  </dependencies>
</project>
