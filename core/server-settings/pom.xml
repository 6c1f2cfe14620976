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

  <artifactId>server-settings</artifactId>
  <name>EscrowMQ :: server-settings</name>
  <description>The server's settings: reads them from files and the environment, validates them, and converts them into node settings.</description>

  <dependencies>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>json-reader</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>certificates</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>job-protocol</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>mq-node</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>links</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>mq-broker</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>tx-coordinator</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>spi-storage</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>spi-protocol</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>storage-jdbc</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot</artifactId>
      <version>${spring-boot.version}</version>
    </dependency>
    <dependency>
      <!-- The settings of this dependency and the next are validated too, but only in the server, which includes both. -->
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-web-server</artifactId>
      <version>${spring-boot.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-actuator-autoconfigure</artifactId>
      <version>${spring-boot.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
      <version>${snakeyaml.version}</version>
    </dependency>
    <dependency>
      <groupId>tools.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <!-- For TextFileReader. -->
      <groupId>commons-io</groupId>
      <artifactId>commons-io</artifactId>
      <scope>runtime</scope>
    </dependency>
  </dependencies>
</project>
