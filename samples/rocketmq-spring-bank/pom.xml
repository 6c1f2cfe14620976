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

  <artifactId>rocketmq-spring-bank</artifactId>
  <name>EscrowMQ :: rocketmq-spring-bank</name>
  <description>The spring-bank transfer written with rocketmq-spring, for comparison, and an application that uses both libraries.</description>

  <properties>
    <errorprone.unnamed-variables>OFF</errorprone.unnamed-variables>
    <escrowmq.client-side>true</escrowmq.client-side>
    <netty.version>4.1.130.Final</netty.version>
    <rocketmq-spring.version>2.3.5</rocketmq-spring.version>
    <xlint.extra>,-deprecation</xlint.extra>
    <jackson.version>${boot-jackson.version}</jackson.version>
    <jackson-annotations.version>${boot-jackson-annotations.version}</jackson-annotations.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>${spring-boot.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.apache.rocketmq</groupId>
      <artifactId>rocketmq-spring-boot-starter</artifactId>
      <version>${rocketmq-spring.version}</version>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-jdbc</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <rocketmq.client.rebalance.waitInterval>2000</rocketmq.client.rebalance.waitInterval>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>tests</id>
      <activation>
        <property>
          <name>!quick</name>
        </property>
      </activation>
      <dependencies>
        <!-- The tests use both libraries together, as an application does during a migration. -->
        <dependency>
          <groupId>io.escrowmq</groupId>
          <artifactId>spring-bank</artifactId>
          <version>${project.version}</version>
          <scope>test</scope>
        </dependency>
        <!-- Only for the build order: the server is a child process, and its classes are never seen. -->
        <dependency>
          <groupId>io.escrowmq</groupId>
          <artifactId>mq-server</artifactId>
          <version>${project.version}</version>
          <type>pom</type>
          <exclusions>
            <exclusion>
              <groupId>*</groupId>
              <artifactId>*</artifactId>
            </exclusion>
          </exclusions>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
