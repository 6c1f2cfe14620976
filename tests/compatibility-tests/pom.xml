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

  <artifactId>compatibility-tests</artifactId>
  <name>EscrowMQ :: compatibility-tests</name>
  <description>Checks that programs and stores from earlier versions work with this version.</description>

  <properties>
    <escrowmq.client-side>true</escrowmq.client-side>
    <!-- Applications also use the client's deprecated API. -->
    <xlint.extra>,-deprecation</xlint.extra>
    <netty.version>4.1.130.Final</netty.version>
    <escrowmq.server.jar>${maven.multiModuleProjectDirectory}/mq-server/target/mq-server.jar</escrowmq.server.jar>
    <!-- For StoreWriter: a PostgreSQL server of the same release as pg_dump. If empty, one is started. -->
    <stores.postgres />
    <stores.version>next</stores.version>
  </properties>

  <dependencies>
    <!-- Only for the build order: the tests start mq-server.jar as a child process and never see its classes. -->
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
    <!-- Only for the build order: the tests compare these libraries' API with that of earlier versions. -->
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>escrowmq-client</artifactId>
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
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>escrowmq-inbox</artifactId>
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
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>escrowmq-test</artifactId>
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
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>dev-postgres</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>escrowmq-server-process</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.h2database</groupId>
      <artifactId>h2</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.github.siom79.japicmp</groupId>
      <artifactId>japicmp</artifactId>
      <exclusions>
        <!-- For XML reports. -->
        <exclusion>
          <groupId>org.glassfish.jaxb</groupId>
          <artifactId>jaxb-runtime</artifactId>
        </exclusion>
      </exclusions>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>tools.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.rocketmq</groupId>
      <artifactId>rocketmq-client</artifactId>
      <version>${rocketmq-client-5x.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.rocketmq</groupId>
      <artifactId>rocketmq-tools</artifactId>
      <version>${rocketmq-client-5x.version}</version>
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
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <escrowmq.server.jar>${escrowmq.server.jar}</escrowmq.server.jar>
            <stores.postgres>${stores.postgres}</stores.postgres>
            <stores.version>${stores.version}</stores.version>
            <!-- The client's own log, which by default goes to the home directory. -->
            <rocketmq.log.root>${project.build.directory}/client-logs</rocketmq.log.root>
            <rocketmq.client.logRoot>${project.build.directory}/client-logs</rocketmq.client.logRoot>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
