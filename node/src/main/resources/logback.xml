<configuration>
  <!-- One line an event, on standard error; standard output belongs to the command line. -->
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
  <!-- Warns of each try that the others did not confirm in time, as when several nodes begin together; after some it is an error. -->
  <logger name="org.apache.pekko.cluster.sharding.DDataShardCoordinator" level="ERROR"/>
  <!-- Of connections that end, with their node or with this process: who needs them says what is missing. -->
  <logger name="org.apache.pekko.stream.Materializer" level="ERROR"/>
  <!-- Its Volume tells what went wrong, unless another MRC has just become master: then nothing did. -->
  <logger name="io.troupe.mrc.journal.MetadataBatchCommitter" level="OFF"/>
  <root level="${troupe.log.root:-WARN}">
    <appender-ref ref="err"/>
  </root>
</configuration>
