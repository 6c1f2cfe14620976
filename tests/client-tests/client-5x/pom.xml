<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.escrowmq</groupId>
    <artifactId>escrowmq</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <artifactId>client-tests-5x</artifactId>
  <name>EscrowMQ :: client-tests-5x</name>
  <description>Compatibility tests with the official client 5.x over real sockets.</description>

  <properties>
    <escrowmq.client-side>true</escrowmq.client-side>
    <!-- Name server of a running server to test instead of mq-server.jar. -->
    <escrowmq.test.address />
    <!-- Settings of mq-server.jar, separated by blanks: for example another storage engine. -->
    <escrowmq.test.settings />
    <!-- Applications use what the client offers, deprecated or not. -->
    <xlint.extra>,-deprecation</xlint.extra>
    <!--
      No business of an engine's, so on all but the default one in campaigns only, which saves minutes: the tools' tests, those of who may do
      what and of who gets which queue, of filters and codes, and of what clients do among themselves. What they store is opened on every
      engine by compatibility-tests.
    -->
    <test.not-everywhere>%regex[.*(BroadcastOffsets|BrokerNames|DashboardCalls|MqAdmin(Access|Commands|Drain|Inventory|Monitor|Names)?|NewClient|PropertyFilter|Protocol|Rebalance|RequestCallback|RequestReply|ResentLetter|ResumedChecks|Security|Trace)IT.*]</test.not-everywhere>
    <!-- What transactions, delays and retries ask of an engine. The cluster campaign of crash-tests kills servers on this one. -->
    <test.not-on-postgresql>%regex[.*clienttests.(BrokerFeatures|Crash|Pop|PopCrash|PullConsumer|PushConsumer|Query|Rights|Send|SeveralMessagesCrash|StartingPoint)IT.*]</test.not-on-postgresql>
    <!--
      In campaigns: the run on RocksDB, which the contract kit and official clients under kills (crash-tests) try in every build, and the one
      on H2, which is for development and has the engine's code in common with PostgreSQL.
    -->
    <test.campaign-phase>none</test.campaign-phase>
    <netty.version>4.1.130.Final</netty.version>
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
      <artifactId>escrowmq-client</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>escrowmq-light</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.escrowmq</groupId>
      <artifactId>dev-postgres</artifactId>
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
        <artifactId>maven-checkstyle-plugin</artifactId>
        <executions>
          <execution>
            <id>size-test</id>
            <configuration>
              <sourceDirectories>
                <sourceDirectory>${project.build.testSourceDirectory}</sourceDirectory>
                <sourceDirectory>${project.basedir}/../shared/src/test/java</sourceDirectory>
                <sourceDirectory>${project.basedir}/../shared-5x/src/test/java</sourceDirectory>
              </sourceDirectories>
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
        </configuration>
        <executions>
          <!-- default-it is on the default engine; the same tests on each of the others. -->
          <execution>
            <id>default-it</id>
            <configuration>
              <excludes>
                <exclude>**/TlsIT.java</exclude>
              </excludes>
            </configuration>
          </execution>
          <execution>
            <!-- Its client reads system properties that the clients of the other tests must not have. -->
            <id>over-tls</id>
            <goals>
              <goal>integration-test</goal>
            </goals>
            <configuration>
              <reportNameSuffix>tls</reportNameSuffix>
              <includes>
                <include>**/TlsIT.java</include>
              </includes>
            </configuration>
          </execution>
          <execution>
            <id>on-rocksdb</id>
            <phase>${test.campaign-phase}</phase>
            <goals>
              <goal>integration-test</goal>
            </goals>
            <configuration>
              <reportNameSuffix>rocksdb</reportNameSuffix>
              <!-- The kill campaign of crash-tests runs on this engine too. -->
              <excludes>
                <exclude>**/CrashIT.java</exclude>
                <exclude>**/SeveralMessagesCrashIT.java</exclude>
                <exclude>${test.not-everywhere}</exclude>
                <exclude>**/TlsIT.java</exclude>
              </excludes>
              <systemPropertyVariables>
                <escrowmq.test.settings>--escrowmq.storage.type=rocksdb ${escrowmq.test.settings}</escrowmq.test.settings>
              </systemPropertyVariables>
            </configuration>
          </execution>
          <execution>
            <id>on-h2</id>
            <phase>${test.campaign-phase}</phase>
            <goals>
              <goal>integration-test</goal>
            </goals>
            <configuration>
              <reportNameSuffix>h2</reportNameSuffix>
              <!-- The contract kit kills it. -->
              <excludes>
                <exclude>**/CrashIT.java</exclude>
                <exclude>**/SeveralMessagesCrashIT.java</exclude>
                <exclude>${test.not-everywhere}</exclude>
                <exclude>**/TlsIT.java</exclude>
              </excludes>
              <systemPropertyVariables>
                <escrowmq.test.settings>--escrowmq.storage.type=jdbc --escrowmq.storage.jdbc.url=jdbc:h2:file:{data}/h2 ${escrowmq.test.settings}</escrowmq.test.settings>
              </systemPropertyVariables>
            </configuration>
          </execution>
          <execution>
            <id>on-postgresql</id>
            <goals>
              <goal>integration-test</goal>
            </goals>
            <configuration>
              <reportNameSuffix>postgresql</reportNameSuffix>
              <excludes>
                <exclude>${test.not-on-postgresql}</exclude>
                <exclude>${test.not-everywhere}</exclude>
                <exclude>**/TlsIT.java</exclude>
              </excludes>
              <systemPropertyVariables>
                <escrowmq.test.settings>--escrowmq.storage.type=jdbc --escrowmq.storage.jdbc.url={postgres} ${escrowmq.test.settings}</escrowmq.test.settings>
              </systemPropertyVariables>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>campaign</id>
      <properties>
        <test.not-everywhere>%regex[.*MqAdminInventoryIT.*]</test.not-everywhere>
        <test.not-on-postgresql>%regex[.*MqAdminInventoryIT.*]</test.not-on-postgresql>
        <test.campaign-phase>integration-test</test.campaign-phase>
      </properties>
    </profile>
    <profile>
      <!-- ./mq test on MariaDB: the same tests once more, and nothing else. -->
      <id>mariadb</id>
      <properties>
        <test.groups />
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <executions>
              <execution>
                <id>default-it</id>
                <phase>none</phase>
              </execution>
              <execution>
                <id>over-tls</id>
                <phase>none</phase>
              </execution>
              <execution>
                <id>on-rocksdb</id>
                <phase>none</phase>
              </execution>
              <execution>
                <id>on-h2</id>
                <phase>none</phase>
              </execution>
              <execution>
                <id>on-postgresql</id>
                <phase>none</phase>
              </execution>
              <execution>
                <id>on-mariadb</id>
                <goals>
                  <goal>integration-test</goal>
                </goals>
                <configuration>
                  <reportNameSuffix>mariadb</reportNameSuffix>
                  <excludes>
                    <exclude>**/TlsIT.java</exclude>
                  </excludes>
                  <systemPropertyVariables>
                    <escrowmq.test.settings>--escrowmq.storage.type=jdbc --escrowmq.storage.jdbc.url={mariadb} ${escrowmq.test.settings}</escrowmq.test.settings>
                  </systemPropertyVariables>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
