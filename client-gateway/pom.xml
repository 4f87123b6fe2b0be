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

  <artifactId>troupe-client-gateway</artifactId>
  <name>Troupe client-gateway</name>

  <properties>
    <maven.javadoc.skip>false</maven.javadoc.skip>
    <javadoc.sources>io/troupe/gateway/client/*.java,io/troupe/gateway/nio/*.java</javadoc.sources>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.troupe</groupId>
      <artifactId>troupe-sharding</artifactId>
    </dependency>
    <dependency>
      <groupId>io.troupe</groupId>
      <artifactId>troupe-transport</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-actor-testkit-typed_${scala.binary}</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.troupe</groupId>
      <artifactId>troupe-testkit</artifactId>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <resource>
        <!-- The defaults go into a package directory, so that they do not clash with an application's own
             application.conf. -->
        <directory>..</directory>
        <targetPath>io/troupe/gateway/client</targetPath>
        <includes>
          <include>application.conf</include>
        </includes>
      </resource>
    </resources>
  </build>
</project>
