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
  <artifactId>dev-ignite</artifactId>
  <name>EscrowMQ :: dev-ignite</name>
  <description>A throw-away Apache Ignite cluster for tests and demos. The project in the folder server downloads Ignite.</description>

  <properties>
    <errorprone.unnamed-variables>OFF</errorprone.unnamed-variables>
  </properties>

  <build>
    <finalName>dev-ignite</finalName>
  </build>
</project>
