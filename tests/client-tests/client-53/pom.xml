<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.escrowmq</groupId>
    <artifactId>escrowmq</artifactId>
    <version>2.0.0-SNAPSHOT</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <artifactId>client-tests-53</artifactId>
  <name>EscrowMQ :: client-tests-53</name>
  <description>Compatibility tests with the official client 5.3 over real sockets.</description>

  <properties>
    <escrowmq.client-side>true</escrowmq.client-side>
    <!-- The name server address of a running server to test instead of mq-server.jar. -->
    <escrowmq.test.address />
    <!-- Settings for mq-server.jar, separated by spaces: for example, another storage engine. -->
    <escrowmq.test.settings />
    <!-- Applications also use the client's deprecated API. -->
    <xlint.extra>,-deprecation</xlint.extra>
    <!-- Error Prone checks the same sources in client-5x. -->
    <errorprone.skip-tests>true</errorprone.skip-tests>
    <netty.version>4.1.130.Final</netty.version>
    <!-- A tag expression for all tests. CI tests an older and a newer client. -->
    <test.campaign-only-groups>any() | none()</test.campaign-only-groups>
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
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>dev-postgres</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>dev-ignite</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>dev-mariadb</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>escrowmq-server-process</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.rocketmq</groupId>
      <artifactId>rocketmq-client</artifactId>
      <version>${rocketmq-client-53.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.rocketmq</groupId>
      <artifactId>rocketmq-acl</artifactId>
      <version>${rocketmq-client-53.version}</version>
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
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>shared-tests</id>
            <goals>
              <goal>add-test-source</goal>
            </goals>
            <configuration>
              <sources>
                <source>../shared/src/test/java</source>
                <source>../shared-5x/src/test/java</source>
              </sources>
            </configuration>
          </execution>
          <execution>
            <id>shared-test-resources</id>
            <goals>
              <goal>add-test-resource</goal>
            </goals>
            <configuration>
              <resources>
                <resource>
                  <directory>../shared/src/test/resources</directory>
                </resource>
              </resources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <escrowmq.test.address>${escrowmq.test.address}</escrowmq.test.address>
            <escrowmq.test.settings>${escrowmq.test.settings}</escrowmq.test.settings>
            <!-- How often the client rebalances without a notification (default: 20 s). -->
            <rocketmq.client.rebalance.waitInterval>2000</rocketmq.client.rebalance.waitInterval>
          </systemPropertyVariables>
          <excludedGroups>${test.excluded-groups} | ${test.campaign-only-groups}</excludedGroups>
          <excludes>
            <!-- The synchronous request() of this client version fails immediately against any server (apache/rocketmq issue 9319). -->
            <exclude>**/RequestReplyIT.java</exclude>
            <!-- These tests cover server behaviour rather than the client, and start their own servers. The other client versions run them. -->
            <exclude>**/BrokerNamesIT.java</exclude>
            <exclude>**/Compacted*IT.java</exclude>
            <exclude>**/CrashIT.java</exclude>
            <exclude>**/PropertyFilterIT.java</exclude>
            <exclude>**/RebalanceIT.java</exclude>
            <exclude>**/StartingPointIT.java</exclude>
            <exclude>**/TransactionStrictnessIT.java</exclude>
          </excludes>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>campaign</id>
      <properties>
        <test.campaign-only-groups>none</test.campaign-only-groups>
      </properties>
    </profile>
  </profiles>
</project>
