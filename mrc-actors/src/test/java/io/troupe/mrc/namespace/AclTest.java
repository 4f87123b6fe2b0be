package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.XattrMode;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that access control lists follow acl(5). */
class AclTest {
  private final NamespaceFixture volume = new NamespaceFixture();

  /** As getfacl(1) prints it, with numbers: {@code "u::7 u:5:6 g::4 m::6 o::0"}. */
  private static byte[] acl(String text) {
    return new Acl(
            Arrays.stream(text.split(" "))
                .map(e -> e.split(":"))
                .map(e -> new Acl.Entry(tag(e), Integer.parseInt(e[2]), id(e[1])))
                .toList())
        .encode();
  }

  private static int tag(String[] entry) {
    boolean isNamed = !entry[1].isEmpty();
    return switch (entry[0]) {
      case "u" -> isNamed ? 2 : 1;
      case "g" -> isNamed ? 8 : 4;
      case "m" -> 16;
      default -> 32;
    };
  }

  private static int id(String text) {
    return text.isEmpty() ? -1 : Integer.parseInt(text);
  }

  private void set(long inode, Name name, String text) {
    volume.commit(n -> n.xattrs().setXattr(inode, name, acl(text), XattrMode.SET));
  }

  private int permissions(long inode) {
    return volume.namespace().attributes(inode).orThrow().mode() & FileType.PERMISSION_MASK;
  }

  private void assertAcl(long inode, Name name, String text) {
    assertThat(volume.namespace().xattr(inode, name).orThrow()).isEqualTo(acl(text));
  }

  @ParameterizedTest
  @CsvSource({
    "u::7 g::5 o::5, true",
    "u::7 g::0 o::5, false",
    "u::7 g::5 o::0, false",
    "u::7 g::5 g:77:0 m::5 o::5, false",
    "u::7 g::0 g:77:0 g:60:1 m::5 o::0, true",
    "u::7 u:50:1 g::0 m::5 o::0, true"
  })
  void aUserWithUnknownGroupsGetsOnlyWhatNoGroupDenies(String text, boolean isPermitted) {
    long file = volume.file("f");
    set(file, Acl.ACCESS, text);

    assertThat(
            Acl.decode(acl(text))
                .orElseThrow()
                .permitsWithAnyGroups(1, 50, 60, volume.namespace().attributes(file).orThrow()))
        .isEqualTo(isPermitted);
  }

  @Test
  void modeAndAclStayConsistent() {
    long file = volume.file("f");

    set(file, Acl.ACCESS, "u::6 u:5:7 g::4 m::5 o::1");
    assertThat(permissions(file)).isEqualTo(0651);

    volume.commit(n -> n.attributes().setAttributes(file, AttributeChange.NONE.withMode(04720)));
    assertThat(permissions(file)).isEqualTo(04720);
    assertAcl(file, Acl.ACCESS, "u::7 u:5:7 g::4 m::2 o::0");

    set(file, Acl.ACCESS, "u::6 g::4 o::4");
    assertThat(permissions(file)).isEqualTo(04644);
    assertThat(volume.namespace().xattrs(file).orThrow()).as("the mode says all").isEmpty();
    volume.commit(n -> n.xattrs().removeXattr(file, Acl.ACCESS));
  }

  @Test
  void newInodesInheritDefaultAcl() {
    long directory = volume.directory("d");
    String inherited = "u::7 u:5:7 g::5 m::7 o::5";
    set(directory, Acl.DEFAULT, inherited);
    assertThat(permissions(directory)).isEqualTo(0755);
    Caller maker = new Caller(1, 1, 0022); // requests 0666 with a umask of 022

    long file =
        volume
            .commit(n -> n.creates().createFile(directory, Name.of("f"), 0644, maker, true))
            .file()
            .attributes()
            .inode();
    long below =
        volume.commit(n -> n.creates().makeDirectory(directory, Name.of("d"), 0750, maker)).inode();
    long link =
        volume
            .commit(n -> n.creates().makeSymlink(directory, Name.of("l"), new byte[] {'x'}, maker))
            .inode();

    assertThat(permissions(file)).isEqualTo(0664);
    assertAcl(file, Acl.ACCESS, "u::6 u:5:7 g::5 m::6 o::4");
    assertThat(permissions(below)).isEqualTo(0770);
    assertAcl(below, Acl.ACCESS, "u::7 u:5:7 g::5 m::7 o::0");
    assertAcl(below, Acl.DEFAULT, inherited);
    assertThat(volume.namespace().xattrs(link).orThrow()).isEmpty();

    set(directory, Acl.DEFAULT, "u::6 g::4 o::0");
    long plain =
        volume
            .commit(n -> n.creates().makeNode(directory, Name.of("p"), 0010777, 0, Caller.ROOT))
            .inode();
    assertThat(permissions(plain)).isEqualTo(0640);
    assertThat(volume.namespace().xattrs(plain).orThrow()).isEmpty();
  }

  /** The other partition would not know the default. */
  @Test
  void defaultAclKeepsSubdirectoriesInPartition() {
    long directory = volume.directory("d");
    volume.spreads = true;
    volume.assertRefused(
        Errno.EXDEV, n -> n.creates().makeDirectory(directory, Name.of("away"), 0755, Caller.ROOT));

    set(directory, Acl.DEFAULT, "u::7 g::5 o::5");

    volume.commit(n -> n.creates().makeDirectory(directory, Name.of("here"), 0755, Caller.ROOT));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "u::7 g::7",
        "u::7 g::7 o::8",
        "g::7 u::7 o::7",
        "u::7 u::7 g::7 o::7",
        "u::7 u:5:7 g::7 o::7",
        "u::7 g::7 m::7 m::7 o::7"
      })
  void invalidAclIsRefused(String text) {
    long file = volume.file("f");
    volume.assertRefused(
        Errno.EINVAL, n -> n.xattrs().setXattr(file, Acl.ACCESS, acl(text), XattrMode.SET));
  }

  @Test
  void malformedAclEncodingIsRefused() {
    long file = volume.file("f");
    byte[] good = acl("u::7 g::7 o::7");
    for (byte[] bad : List.of(new byte[0], Arrays.copyOf(good, good.length - 1), new byte[28])) {
      volume.assertRefused(
          Errno.EINVAL, n -> n.xattrs().setXattr(file, Acl.ACCESS, bad, XattrMode.SET));
    }
    volume.assertRefused(
        Errno.EACCES, n -> n.xattrs().setXattr(file, Acl.DEFAULT, good, XattrMode.SET));
  }
}
