package io.troupe.node.login;

import io.troupe.actors.security.PemCodec;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs Debian's slapd on two loopback ports, with a few users. Closing it stops the server. */
final class OpenLdapServerFixture implements AutoCloseable {
  private static final Path PROGRAM = Path.of("/usr/sbin/slapd");

  /**
   * Accepts a bind with a DN but no password, as some servers do. Searches outside {@code ou=open}
   * require a bind.
   */
  private static final String CONFIG =
      """
      include /etc/ldap/schema/core.schema
      include /etc/ldap/schema/cosine.schema
      include /etc/ldap/schema/nis.schema
      attributetype ( 1.2.840.113556.1.4.221 NAME 'sAMAccountName' SUP name )
      objectclass ( 1.2.840.113556.1.5.8 NAME 'group' SUP top STRUCTURAL MAY ( cn $ member ) )
      modulepath /usr/lib/ldap
      moduleload back_mdb
      allow bind_anon_dn
      TLSCertificateFile DIR/server.pem
      TLSCertificateKeyFile DIR/server.pem
      database mdb
      suffix "dc=example,dc=org"
      directory DIR
      dbnosync
      access to attrs=userPassword by * auth
      access to dn.subtree="ou=open,dc=example,dc=org" by * read
      access to * by users read by * auth
      """;

  private static final String ENTRIES =
      """
      dn: dc=example,dc=org
      objectClass: domain

      dn: ou=open,dc=example,dc=org
      objectClass: organizationalUnit

      dn: cn=troupe,dc=example,dc=org
      objectClass: person
      sn: troupe
      userPassword: of the node

      dn: uid=guest,dc=example,dc=org
      objectClass: account
      objectClass: simpleSecurityObject
      userPassword: secret of guest

      dn: cn=staff,dc=example,dc=org
      objectClass: posixGroup
      gidNumber: 50
      memberUid: alice
      memberUid: bob

      dn: cn=wheel,dc=example,dc=org
      objectClass: posixGroup
      gidNumber: 0
      memberUid: alice

      dn: cn=others,dc=example,dc=org
      objectClass: posixGroup
      gidNumber: 60
      memberUid: bob

      dn: cn=compat,dc=example,dc=org
      objectClass: organizationalRole

      dn: cn=rfc2307bis,dc=example,dc=org
      objectClass: posixGroup
      objectClass: extensibleObject
      gidNumber: 70
      member: cn=ipa,dc=example,dc=org

      dn: cn=Dana Doe (IT),dc=example,dc=org
      objectClass: person
      objectClass: extensibleObject
      sn: Doe
      sAMAccountName: dana
      uidNumber: 2007
      gidNumber: 3000
      userPassword: secret of dana

      dn: cn=Engineers,dc=example,dc=org
      objectClass: group
      objectClass: extensibleObject
      gidNumber: 80
      member: cn=Dana Doe (IT),dc=example,dc=org

      dn: cn=Newsletter,dc=example,dc=org
      objectClass: group
      member: cn=Dana Doe (IT),dc=example,dc=org

      """
          + user("alice", "cn=alice", 2001)
          + user("bob", "cn=bob,ou=open", 2002)
          + user("a*(b)\\", "cn=odd/one", 2003)
          + user("twin", "cn=twin1", 2004)
          + user("twin", "cn=twin2", 2005)
          + user("ipa", "cn=ipa", 2006)
          + user("ipa", "cn=copy,cn=compat", 2006)
          + user("bob@example.org", "cn=namesake", 2010)
          + user("clash", "cn=clash", 2011)
          + user("clash", "cn=clash,cn=compat", 2012)
          + expiring("former", 2008, 10)
          + expiring("permanent", 2009, -1)
          + user("admin", "cn=admin", 0);

  final int plainPort;
  final int tlsPort;
  private final Process process;

  private static String user(String name, String place, int uid) {
    return """
        dn: %2$s,dc=example,dc=org
        objectClass: account
        objectClass: posixAccount
        uid: %1$s
        uidNumber: %3$d
        gidNumber: 3000
        homeDirectory: /home
        userPassword: secret of %1$s

        """
        .formatted(name, place, uid);
  }

  private static String expiring(String name, int uid, int day) {
    return user(name, "cn=" + name, uid)
        .replace("uid: ", "objectClass: shadowAccount\nshadowExpire: " + day + "\nuid: ");
  }

  OpenLdapServerFixture(Path dir, ExternalCaFixture authority) throws Exception {
    Files.writeString(dir.resolve("server.pem"), PemCodec.of(authority.server()));
    String config =
        Files.writeString(dir.resolve("slapd.conf"), CONFIG.replace("DIR", dir.toString()))
            .toString();
    String entries = Files.writeString(dir.resolve("entries.ldif"), ENTRIES).toString();
    Path log = dir.resolve("log");
    Process add = start(log, "-T", "add", "-f", config, "-l", entries);
    if (!add.waitFor(1, TimeUnit.MINUTES) || add.exitValue() != 0) {
      add.destroyForcibly();
      throw new AssertionError("slapadd: " + Files.readString(log));
    }
    plainPort = FreePortFinder.find();
    tlsPort = FreePortFinder.find();
    // With -d it stays in the foreground.
    process =
        start(
            log,
            "-d",
            "none",
            "-f",
            config,
            "-h",
            "ldap://127.0.0.1:%d ldaps://127.0.0.1:%d".formatted(plainPort, tlsPort));
    try {
      TestConditionPoller.holds("slapd listens", Duration.ofSeconds(30), this::listens);
    } catch (AssertionError e) {
      close();
      throw new AssertionError(Files.readString(log), e);
    }
  }

  static ServerSocket free() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  private static Process start(Path log, String... args) throws IOException {
    return new ProcessBuilder(
            Stream.concat(Stream.of(PROGRAM.toString()), Stream.of(args)).toList())
        .redirectErrorStream(true)
        .redirectOutput(log.toFile())
        .start();
  }

  private boolean listens() throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), tlsPort)) {
      return socket.isConnected();
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().orTimeout(30, TimeUnit.SECONDS).join();
  }
}
