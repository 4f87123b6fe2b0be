package io.troupe.node.cli.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.gateway.watch.FileChange;
import io.troupe.node.cli.output.JsonOutput;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Different file names look different in tables, JSON and logs. */
final class FileNameEscapingTest {
  private static String auditPath(Name name) throws InterruptedException {
    AuditPathResolver paths = new AuditPathResolver(inode -> Optional.empty());
    return paths.resolve(new AuditEntry.Target(FileId.ROOT_INODE, name));
  }

  @Test
  void invalidBytesAreKept() throws InterruptedException {
    String path = auditPath(Name.of(new byte[] {(byte) 0xff, 'x', (byte) 0xc3}));
    Map<String, Object> json = new HashMap<>();

    JsonOutput.putPath(json, "path", path);

    assertThat(json).isEqualTo(Map.of("path", "/\uFFFDx\uFFFD", "pathEscaped", "/\\xffx\\xc3"));
  }

  @Test
  void validNamesAreUnchanged() throws InterruptedException {
    String name = "Größe" + Character.toString(0x1F4C1); // its low surrogate is U+DCC1
    Map<String, Object> json = new HashMap<>();

    JsonOutput.putPath(json, "path", auditPath(Name.of(name)));

    assertThat(json).isEqualTo(Map.of("path", "/" + name));
    assertThat(FileNameTextEncoding.escape(name)).isEqualTo(name);
  }

  @Test
  void aNameStaysOneValueOfALogLine() {
    assertThat(FileNameTextEncoding.quote("a\n\"\\")).isEqualTo("\"a\\x0a\\x22\\x5c\"");
    assertThat(FileNameTextEncoding.escape(Character.toString(0x85))).isEqualTo("\\xc2\\x85");
  }

  @Test
  void watchReplacesATruncatedSequenceByOneCharacter() {
    byte[] bytes = {(byte) 0xc3, (byte) 0xa4, (byte) 0xe2, (byte) 0x82};
    String path = FileNameTextEncoding.decode(bytes);
    FileChange change =
        new FileChange(FileChange.Kind.CREATED, path, Optional.empty(), 2, Instant.EPOCH, "c");

    assertThat(FileNameTextEncoding.encode(path)).isEqualTo(bytes);
    assertThat(change.withValidPaths().path()).isEqualTo(Name.of(bytes).toString());
  }

  @Test
  void watchKeepsInvalidBytes() {
    String path = FileNameTextEncoding.decode(new byte[] {'x', (byte) 0xff});
    FileChange change =
        new FileChange(FileChange.Kind.MOVED, path, Optional.of("a\\b"), 2, Instant.EPOCH, "c");

    assertThat(change.withValidPaths().path()).isEqualTo("x\uFFFD");
    assertThat(new WatchDirectoryCommand().line(change)).endsWith("/a\\b -> /x\\xff");
    assertThat(new WatchDirectoryCommand().json(change))
        .contains("\"pathEscaped\":\"/x\\\\xff\"")
        .doesNotContain("fromEscaped");
  }
}
