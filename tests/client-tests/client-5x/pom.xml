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
    <!-- The name server address of a running server to test instead of mq-server.jar. -->
    <escrowmq.test.address />
    <!-- Settings for mq-server.jar, separated by spaces: for example, another storage engine. -->
    <escrowmq.test.settings />
    <!-- Applications also use the client's deprecated API. -->
    <xlint.extra>,-deprecation</xlint.extra>
    <!-- These tests do not depend on the engine, so they run on the other engines only in campaigns, which saves minutes: admin tools, permissions,
         rebalancing, filters, response codes and coordination between clients. compatibility-tests opens the data that they store on every engine. -->
    <test.not-everywhere>%regex[.*(BroadcastOffsets|BrokerNames|Compacted(Pop|Topic)|DashboardCalls|MqAdmin(Access|Commands|Drain|Inventory|Monitor|Names)?|NewClient|PropertyFilter|Protocol|Rebalance|RequestCallback|RequestReply|ResentLetter|ResumedChecks|Security|Trace)IT.*]</test.not-everywhere>
    <!-- Only the tests of transactions, delays and retries run on this engine. The cluster campaign of crash-tests kills servers on it. -->
    <test.not-on-postgresql>%regex[.*clienttests.(BrokerFeatures|Crash|Pop|PopCrash|PullConsumer|PushConsumer|Query|Rights|Send|SeveralMessagesCrash|StartingPoint)IT.*]</test.not-on-postgresql>
    <!-- Two runs happen only in campaigns. RocksDB is tested in every build by the contract kit and by crash-tests with the official clients. H2 is for
         development and shares the engine's code with PostgreSQL. -->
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
          <!-- default-it runs on the default engine; the other executions run the same tests on each other engine. -->
          <execution>
            <id>default-it</id>
            <configuration>
              <excludes>
                <exclude>**/TlsIT.java</exclude>
              </excludes>
            </configuration>
          </execution>
          <execution>
            <!-- The TLS client reads system properties that must not be set for the other tests' clients. -->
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
              <!-- The contract kit covers kills on this engine. -->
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
      <!-- For ./mq test on MariaDB: runs the same tests on that database, and no other execution. -->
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
    <profile>
      <!-- For ./mq test on MySQL: runs the same tests on that database, and no other execution. -->
      <id>mysql</id>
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
                <id>on-mysql</id>
                <goals>
                  <goal>integration-test</goal>
                </goals>
                <configuration>
                  <reportNameSuffix>mysql</reportNameSuffix>
                  <excludes>
                    <exclude>**/TlsIT.java</exclude>
                  </excludes>
                  <systemPropertyVariables>
                    <escrowmq.test.settings>--escrowmq.storage.type=jdbc --escrowmq.storage.jdbc.url={mysql} ${escrowmq.test.settings}</escrowmq.test.settings>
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
