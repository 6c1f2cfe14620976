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
    <!-- A tag expression: the tests that only campaigns repeat on PostgreSQL. -->
    <test.campaign-only-groups>!smoke | engine-independent</test.campaign-only-groups>
    <!-- CI's round on PostgreSQL has three shards. In campaigns, clusters have parts of their own. -->
    <test.cluster-on-postgresql>postgresql</test.cluster-on-postgresql>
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
            <id>on-postgresql</id>
            <goals>
              <goal>integration-test</goal>
            </goals>
            <configuration>
              <reportNameSuffix>postgresql</reportNameSuffix>
              <excludedGroups>${test.excluded-groups} | ${test.campaign-only-groups}</excludedGroups>
              <excludes>
                <exclude>**/MqAdminInventoryIT.java</exclude>
                <exclude>**/TlsIT.java</exclude>
              </excludes>
              <systemPropertyVariables>
                <escrowmq.test.cluster>${test.cluster-on-postgresql}</escrowmq.test.cluster>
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
        <test.campaign-only-groups>none</test.campaign-only-groups>
        <test.cluster-on-postgresql />
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <executions>
              <execution>
                <id>on-rocksdb</id>
                <goals>
                  <goal>integration-test</goal>
                </goals>
                <configuration>
                  <reportNameSuffix>rocksdb</reportNameSuffix>
                  <!-- The kill campaign of crash-tests runs on this engine too. -->
                  <excludes>
                    <exclude>**/CrashIT.java</exclude>
                    <exclude>**/SeveralMessagesCrashIT.java</exclude>
                    <exclude>**/MqAdminInventoryIT.java</exclude>
                    <exclude>**/TlsIT.java</exclude>
                  </excludes>
                  <systemPropertyVariables>
                    <escrowmq.test.settings>--escrowmq.storage.type=rocksdb ${escrowmq.test.settings}</escrowmq.test.settings>
                  </systemPropertyVariables>
                </configuration>
              </execution>
              <execution>
                <id>on-h2</id>
                <goals>
                  <goal>integration-test</goal>
                </goals>
                <configuration>
                  <reportNameSuffix>h2</reportNameSuffix>
                  <!-- The contract kit covers kills on this engine. -->
                  <excludes>
                    <exclude>**/CrashIT.java</exclude>
                    <exclude>**/SeveralMessagesCrashIT.java</exclude>
                    <exclude>**/MqAdminInventoryIT.java</exclude>
                    <exclude>**/TlsIT.java</exclude>
                  </excludes>
                  <systemPropertyVariables>
                    <escrowmq.test.settings>--escrowmq.storage.type=jdbc --escrowmq.storage.jdbc.url=jdbc:h2:file:{data}/h2 ${escrowmq.test.settings}</escrowmq.test.settings>
                  </systemPropertyVariables>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- For ./mq test on MariaDB: runs the same tests on that database, and no other execution. -->
      <id>mariadb</id>
      <properties>
        <test.groups />
        <test.excluded-groups>(campaign &amp; !every-database) | power-cuts</test.excluded-groups>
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
        <test.excluded-groups>(campaign &amp; !every-database) | power-cuts</test.excluded-groups>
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
    <profile>
      <!-- For ./mq test on Ignite: runs the tests that depend on the engine, and no other execution. -->
      <id>ignite</id>
      <properties>
        <test.groups />
        <test.excluded-groups>(campaign &amp; !every-database) | power-cuts</test.excluded-groups>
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
                <id>on-postgresql</id>
                <phase>none</phase>
              </execution>
              <execution>
                <id>on-ignite</id>
                <goals>
                  <goal>integration-test</goal>
                </goals>
                <configuration>
                  <reportNameSuffix>ignite</reportNameSuffix>
                  <excludedGroups>${test.excluded-groups} | engine-independent</excludedGroups>
                  <excludes>
                    <exclude>**/TlsIT.java</exclude>
                  </excludes>
                  <systemPropertyVariables>
                    <escrowmq.test.settings>--escrowmq.storage.type=ignite {ignite} ${escrowmq.test.settings}</escrowmq.test.settings>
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
