package io.troupe.node;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.node.cli.TroupeCommand;
import io.troupe.node.runtime.CompilerThreadPriority;
import io.troupe.node.runtime.HeapTrimmer;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The entry point of the {@code troupe} executable. */
public final class Main {
  private Main() {}

  public static void main(String[] args) {
    Thread.ofPlatform().daemon().name("load-tls").start(Main::loadTls);
    if (!System.out.charset().equals(StandardCharsets.UTF_8)) {
      // JSON must be UTF-8, and other character sets cannot show every file name.
      System.setOut(new PrintStream(System.out, true, StandardCharsets.UTF_8));
    }
    // No option has these types, and picocli would load their converters by reflection.
    System.setProperty("picocli.converters.excludes", "java.sql.*,java.time.*");
    if (args.length > 0 && args[0].equals("mount")) {
      Thread.ofPlatform().daemon().name("load-client").start(Main::loadClient);
    }
    // Initialize logging on this thread, before several threads begin to log.
    Logger log = LoggerFactory.getLogger(Main.class);
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, reason) -> onUncaughtException(log, thread, reason));
    HeapTrimmer.startIfEnabled();
    CompilerThreadPriority.lowerIfEnabled();
    System.exit(TroupeCommand.run(args));
  }

  /** Programs wait while a takeover starts, so this work overlaps with parsing the options. */
  private static void loadClient() {
    var unusedDefaults = ConfigFactory.defaultReference();
    var unusedSerializer = KryoSerializer.withoutActorSystem();
  }

  /**
   * Nearly every subcommand needs TLS, and the JDK takes a quarter of a second to load it and to
   * compute its elliptic-curve tables. This overlaps that with parsing options and settings.
   */
  private static void loadTls() {
    try {
      KeyPairGenerator curve = KeyPairGenerator.getInstance("EC");
      curve.initialize(256);
      var unusedPair = curve.generateKeyPair();
      SSLContext tls = SSLContext.getInstance("TLSv1.3");
      tls.init(new KeyManager[0], new TrustManager[0], null);
      var unusedEngine = tls.createSSLEngine();
    } catch (GeneralSecurityException e) {
      // The code that needs TLS reports this, with its context.
    }
  }

  /**
   * Halts the JVM after an {@link Error}, and logs other exceptions. A node that lost a thread
   * would stay in the cluster but do only part of its work. After an error such as out of memory, a
   * clean shutdown may never finish; acknowledged data is already on disk.
   */
  private static void onUncaughtException(Logger log, Thread thread, Throwable reason) {
    if (reason instanceof Error) {
      System.err.println(
          "troupe: exiting after a fatal error in thread " + thread.getName() + ": " + reason);
      Runtime.getRuntime().halt(1);
    }
    log.error("thread={} event=ended", thread.getName(), reason);
  }
}
