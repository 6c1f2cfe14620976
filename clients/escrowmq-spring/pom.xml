<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.escrowmq</groupId>
    <artifactId>escrowmq</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>escrowmq-spring</artifactId>
  <name>EscrowMQ :: escrowmq-spring</name>
  <description>Sends messages within Spring transactions, and runs listener methods with exactly-once effects. Spring Framework 6.2 and 7, Java 17.</description>

  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <maven.javadoc.skip>false</maven.javadoc.skip>
    <escrowmq.client-side>true</escrowmq.client-side>
    <netty.version>4.1.130.Final</netty.version>
    <xlint.extra>,-deprecation</xlint.extra>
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
      <groupId>io.escrowmq</groupId>
      <artifactId>escrowmq-light</artifactId>
      <version>${project.version}</version>
    </dependency>
    <!-- For applications that include the official client: listeners may accept its message types, and the client logs through the application's logger. -->
    <dependency>
      <groupId>org.apache.rocketmq</groupId>
      <artifactId>rocketmq-client</artifactId>
      <version>${rocketmq-client-5x.version}</version>
      <optional>true</optional>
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
    <!-- Each starter adds this module, with the Jackson version of its Spring Boot release. -->
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>escrowmq-streams</artifactId>
      <version>${project.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-context</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-messaging</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-jdbc</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>context-propagation</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.projectreactor</groupId>
      <artifactId>reactor-core</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <id>tests</id>
      <activation>
        <property>
          <name>!quick</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>com.h2database</groupId>
          <artifactId>h2</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>ch.qos.logback</groupId>
          <artifactId>logback-classic</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-jar-plugin</artifactId>
            <executions>
              <execution>
                <!-- The integration tests in tests/client-tests/starter use the same fixtures. -->
                <id>fixtures</id>
                <goals>
                  <goal>test-jar</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
