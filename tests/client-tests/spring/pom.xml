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

  <artifactId>client-tests-spring</artifactId>
  <name>EscrowMQ :: client-tests-spring</name>
  <description>A Spring Boot application with the official rocketmq-spring-boot-starter, over real sockets.</description>

  <properties>
    <escrowmq.client-side>true</escrowmq.client-side>
    <!-- Applications also use the starter's deprecated API. -->
    <xlint.extra>,-deprecation</xlint.extra>
    <netty.version>4.1.130.Final</netty.version>
    <!-- The latest release; it depends on the official client 5.3.2. -->
    <rocketmq-spring.version>2.3.5</rocketmq-spring.version>
    <fastjson2-of-client-5x.version>2.0.59</fastjson2-of-client-5x.version>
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
      <artifactId>escrowmq-server-process</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.rocketmq</groupId>
      <artifactId>rocketmq-spring-boot-starter</artifactId>
      <version>${rocketmq-spring.version}</version>
      <scope>test</scope>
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
        <executions>
          <execution>
            <id>default-it</id>
            <configuration>
              <excludes>
                <exclude>**/SpringRequestIT.java</exclude>
              </excludes>
            </configuration>
          </execution>
          <execution>
            <!-- Simulates an application that declares a newer client than the starter does. -->
            <id>newer-client</id>
            <goals>
              <goal>integration-test</goal>
            </goals>
            <configuration>
              <reportNameSuffix>newer-client</reportNameSuffix>
              <includes>
                <include>**/SpringRequestIT.java</include>
              </includes>
              <classpathDependencyExcludes>
                <exclude>org.apache.rocketmq:rocketmq-client</exclude>
                <exclude>org.apache.rocketmq:rocketmq-common</exclude>
                <exclude>org.apache.rocketmq:rocketmq-remoting</exclude>
                <exclude>org.apache.rocketmq:rocketmq-acl</exclude>
                <exclude>com.alibaba.fastjson2:fastjson2</exclude>
              </classpathDependencyExcludes>
              <!-- Only the dependency that must be newer; the others are already on the class path. -->
              <additionalClasspathDependencies>
                <additionalClasspathDependency>
                  <groupId>com.alibaba.fastjson2</groupId>
                  <artifactId>fastjson2</artifactId>
                  <version>${fastjson2-of-client-5x.version}</version>
                </additionalClasspathDependency>
                <additionalClasspathDependency>
                  <groupId>org.apache.rocketmq</groupId>
                  <artifactId>rocketmq-client</artifactId>
                  <version>${rocketmq-client-5x.version}</version>
                  <exclusions>
                    <exclusion>
                      <groupId>*</groupId>
                      <artifactId>*</artifactId>
                    </exclusion>
                  </exclusions>
                </additionalClasspathDependency>
                <additionalClasspathDependency>
                  <groupId>org.apache.rocketmq</groupId>
                  <artifactId>rocketmq-common</artifactId>
                  <version>${rocketmq-client-5x.version}</version>
                  <exclusions>
                    <exclusion>
                      <groupId>*</groupId>
                      <artifactId>*</artifactId>
                    </exclusion>
                  </exclusions>
                </additionalClasspathDependency>
                <additionalClasspathDependency>
                  <groupId>org.apache.rocketmq</groupId>
                  <artifactId>rocketmq-remoting</artifactId>
                  <version>${rocketmq-client-5x.version}</version>
                  <exclusions>
                    <exclusion>
                      <groupId>*</groupId>
                      <artifactId>*</artifactId>
                    </exclusion>
                  </exclusions>
                </additionalClasspathDependency>
              </additionalClasspathDependencies>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
