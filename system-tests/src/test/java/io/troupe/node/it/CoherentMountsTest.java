package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import io.troupe.testkit.TestSizeSelector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that none of four mounts of a volume returns stale data, with kernel caching enabled.
 * {@code -Dpairs=N} sets the number of rounds for each kind in {@link CrossMountCoherenceChecker}.
 */
@RequiresMount
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
@LongTest
final class CoherentMountsTest {
  private static final int PAIRS = Integer.getInteger("pairs", TestSizeSelector.of(12, 60));

  private final List<Path> mounts = new ArrayList<>();
  private Optional<MultiMountFixture> volume = Optional.empty();

  @BeforeAll
  void mount(@TempDir Path dir) throws IOException {
    MultiMountFixture shared = new MultiMountFixture(dir);
    volume = Optional.of(shared);
    mounts.add(shared.first());
    for (int i = 0; i < 3; i++) {
      mounts.add(shared.mount("home"));
    }
  }

  @AfterAll
  void unmount() {
    volume.ifPresent(MultiMountFixture::close);
  }

  /** Creates a directory and returns its path in each mount. */
  private List<Path> directory(String name) throws IOException {
    Files.createDirectory(mounts.getFirst().resolve(name));
    return mounts.stream().map(m -> m.resolve(name)).toList();
  }

  private static void runConcurrently(List<Path> places, IntFunction<String> script) {
    String all =
        IntStream.range(0, places.size())
            .mapToObj(
                i -> "(set -e; cd %s; %s) & p%d=$!\n".formatted(places.get(i), script.apply(i), i))
            .collect(Collectors.joining());
    ShellRunner.run(
        Path.of("/"),
        all
            + IntStream.range(0, places.size())
                .mapToObj(i -> "wait $p" + i)
                .collect(Collectors.joining(" && ")));
  }

  @ParameterizedTest
  @EnumSource
  void completedChangeIsVisibleToEveryMount(CrossMountCoherenceChecker.ChangeKind kind)
      throws IOException {
    try (CrossMountCoherenceChecker crossMountCoherenceChecker =
        new CrossMountCoherenceChecker(directory(kind.name()))) {
      crossMountCoherenceChecker.run(kind, PAIRS);
    }
  }

  @Test
  void aNameMissingFromANewDirectoryAppearsWhenAnotherMountCreatesIt() throws IOException {
    for (int i = 0; i < PAIRS; i++) {
      List<Path> in = directory("new" + i);
      assertThat(in.get(1)).isDirectory();
      assertThat(in.getFirst().resolve("f")).doesNotExist();

      Files.createFile(in.get(1).resolve("f"));

      assertThat(in.getFirst().resolve("f")).exists();
    }
  }

  /** Covers equal and changed sizes, and both prefetched and directly read data. */
  @Test
  void aScanShowsFilesThatAnotherMountHasRewritten() throws IOException {
    List<Path> in = directory("scan");

    int version = 0;
    for (int size : List.of(9000, 9000, 5000, 8192)) {
      String content = "(yes $i.%d || :) | head -c %d".formatted(++version, size);
      ShellRunner.run(in.getFirst(), "for i in $(seq 10 39); do %s > $i; done".formatted(content));
      String expected =
          ShellRunner.run(
              Path.of("/"), "for i in $(seq 10 39); do %s; done | cksum".formatted(content));

      assertThat(ShellRunner.run(in.get(1), "cat * | cksum")).isEqualTo(expected);
    }
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.ACL)
  void aclChangesTakeEffectImmediately() throws IOException {
    List<Path> in = directory("acl");
    String reads =
        "(cd %s && setpriv --reuid 1234 --regid 1234 --clear-groups cat f)".formatted(in.get(1));

    ShellRunner.run(
        in.getFirst(),
        "set -e; touch f; chmod 600 f; for i in 1 2 3 4 5; do setfacl -m u:1234:r f; %s; setfacl -m u:1234:- f; if %s; then exit 1; fi; done"
            .formatted(reads, reads));

    assertThat(ShellRunner.run(in.get(2), "getfacl -n f")).contains("user:1234:---");
  }

  @Test
  void concurrentRenamesToOneNameAllSucceed() throws IOException {
    List<Path> in = directory("same");

    runConcurrently(
        in,
        i ->
            "for n in $(seq 40); do echo %d $n >t%d; mv t%d name; test -s name; done"
                .formatted(i, i, i));

    assertThat(in.stream().map(d -> ShellRunner.run(d, "ls; cat name")).distinct())
        .singleElement()
        .asString()
        .matches("name\n[0-3] 40\n");
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.SQLITE)
  void sqliteWorksAcrossFourMounts() throws IOException {
    List<Path> in = directory("sqlite");
    ShellRunner.run(in.getFirst(), "sqlite3 db 'create table t(n integer primary key, x)'");
    String insert =
        "begin immediate; insert into t select coalesce(max(n), 0) + 1, randomblob(3000) from t; commit;";

    int each = TestSizeSelector.of(6, 25);

    runConcurrently(
        in,
        i ->
            "yes '%s' | head -%d | sqlite3 -bail -cmd '.timeout 100000' db"
                .formatted(insert, each));

    assertThat(
            ShellRunner.run(
                in.getLast(),
                "sqlite3 db 'pragma integrity_check; select count(*), max(n) from t'"))
        .isEqualTo("ok\n%1$d|%1$d\n".formatted(in.size() * each));
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.SQLITE)
  void sqliteWalModeWorksWithinOneMount() throws IOException {
    List<Path> in = directory("wal");
    Path one = in.get(1);
    ShellRunner.run(one, "sqlite3 db 'pragma journal_mode=wal; create table t(x)'");

    runConcurrently(
        List.of(one, one),
        i ->
            "yes 'insert into t values (randomblob(3000));' | head -50 | sqlite3 -bail -cmd '.timeout 100000' db");

    assertThat(
            ShellRunner.run(
                in.getLast(), "sqlite3 db 'pragma integrity_check; select count(*) from t'"))
        .isEqualTo("ok\n100\n");
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.GIT)
  void gitIsReadInOneMountWhileAnotherCommits() throws IOException {
    List<Path> in = directory("git");
    String commit = "git add . && git -c user.name=t -c user.email=t@example.org commit -qm n";
    int commits = TestSizeSelector.of(4, 12);
    ShellRunner.run(in.getFirst(), "git init -q . && echo 0 >n && " + commit);

    runConcurrently(
        in.subList(1, 3),
        i ->
            i == 0
                ? "for n in $(seq %d); do echo $n >n; %s; test $(git -C %s show HEAD:n) = $n; done"
                    .formatted(commits, commit, in.get(3))
                : "for n in $(seq 20); do git log -p >/dev/null; done");

    assertThat(ShellRunner.run(in.getLast(), "git fsck && git rev-list --count HEAD"))
        .isEqualTo((commits + 1) + "\n");
  }

  @Test
  void frozenMountNeitherBlocksWritersNorReadsStaleData() throws IOException {
    List<Path> in = directory("frozen");
    Files.writeString(in.get(2).resolve("f"), "before");
    assertThat(in.get(3).resolve("f")).hasContent("before");
    TroupeProcess frozen = volume.orElseThrow().process(mounts.get(3));

    frozen.freeze();
    try {
      Files.writeString(in.get(1).resolve("f"), "later on");
    } finally {
      frozen.resume();
    }

    assertThat(in.get(3).resolve("f")).hasContent("later on");
  }
}
