<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.troupe</groupId>
    <artifactId>troupe</artifactId>
    <version>0.4.0</version>
  </parent>

  <artifactId>troupe-system-tests</artifactId>
  <name>Troupe system tests</name>
  <description>Tests of the shipped jar with real processes, mounts and faults</description>

  <properties>
    <!-- The heap is large because many of the tests' nodes run in this JVM. -->
    <test.heap>4g</test.heap>
    <test.classes.at.once>3</test.classes.at.once>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.troupe</groupId>
      <artifactId>troupe-node</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.troupe</groupId>
      <artifactId>troupe-node</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- Tests serve a volume over SFTP, as an example of a program that uses only java.nio.file. -->
      <groupId>org.apache.sshd</groupId>
      <artifactId>sshd-sftp</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.sshd</groupId>
      <artifactId>sshd-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.seleniumhq.selenium</groupId>
      <artifactId>selenium-chrome-driver</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.troupe</groupId>
      <artifactId>troupe-testkit</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <!-- Test the same jar that is shipped to users. -->
            <troupe.test.jar>${project.basedir}/../node/target/troupe-node-${project.version}-all.jar</troupe.test.jar>
            <troupe.test.version>${project.version}</troupe.test.version>
            <troupe.test.summary>true</troupe.test.summary>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>long</id>
      <properties>
        <skipTests>false</skipTests>
        <!-- More classes can run in parallel here, because no other module runs at the same time. -->
        <test.classes.at.once>4</test.classes.at.once>
      </properties>
    </profile>
  </profiles>
</project>
