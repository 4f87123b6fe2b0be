<configuration>
  <!-- Log one line per event to standard error, because standard output is reserved for command output. -->
  <variable name="level" value="${troupe.log.level:-INFO}"/>
  <appender name="err" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0} %msg%n%ex{full}</pattern>
    </encoder>
  </appender>
  <logger name="io.troupe" level="${level}"/>
  <!-- This logger warns of an offline shard owner up to three times a second, although `troupe status` already reports it. -->
  <logger name="org.apache.pekko.cluster.sharding.ShardRegion" level="ERROR"/>
  <!-- This logger warns of every attempt that the other nodes did not confirm in time, which is normal when several
       nodes start together. Repeated failures are still logged as errors. -->
  <logger name="org.apache.pekko.cluster.sharding.DDataShardCoordinator" level="ERROR"/>
  <!-- This logger warns of connections that close because the peer or this process stops. The components that use a
       connection report the failure themselves. -->
  <logger name="org.apache.pekko.stream.Materializer" level="ERROR"/>
  <!-- The Volume entity logs a failed commit itself, unless the cause is that another MRC has just become master, which
       is not an error. -->
  <logger name="io.troupe.mrc.journal.MetadataBatchCommitter" level="OFF"/>
  <root level="${troupe.log.root:-WARN}">
    <appender-ref ref="err"/>
  </root>
</configuration>
