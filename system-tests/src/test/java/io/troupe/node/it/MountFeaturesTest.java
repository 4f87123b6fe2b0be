package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.gateway.client.TroupeWatch;
import io.troupe.gateway.watch.FileChange;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests watches, server-side copies and hard mounts, with a mount in a client process. */
@RequiresMount
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
@LongTest
final class MountFeaturesTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private Optional<MultiMountFixture> shared = Optional.empty();
  private Path mount = Path.of("");

  @BeforeAll
  void mount(@TempDir Path dir) throws IOException {
    shared = Optional.of(new MultiMountFixture(dir));
    mount =
        volume()
            .mount("home", "-Dtroupe.gateway.hard=true", "-Dtroupe.gateway.metadata-timeout=1s");
  }

  @AfterAll
  void unmount() {
    shared.ifPresent(MultiMountFixture::close);
  }

  private MultiMountFixture volume() {
    return shared.orElseThrow();
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS).join();
  }

  private static List<FileChange> changes(TroupeWatch watch, String last) {
    List<FileChange> all = new ArrayList<>();
    while (all.stream().noneMatch(c -> c.path().equals(last))) {
      all.addAll(await(watch.next()));
    }
    return all;
  }

  private static List<String> lines(List<FileChange> changes) {
    return changes.stream()
        .map(c -> c.kind() + " " + c.from().map(f -> f + " ").orElse("") + c.path())
        .toList();
  }

  @Test
  void watchReportsSubtreeChangesAndResumesFromACursor() {
    ShellRunner.run(
        mount, "mkdir -p w/old beside/tree && echo x >w/old/f && touch beside/tree/leaf");
    try (TroupeClient client = volume().client();
        TroupeVolume home = await(client.openVolume("home"));
        TroupeWatch watch = await(home.watch("/w"))) {

      ShellRunner.run(
          mount,
          "echo y >>w/old/f; mv w/old w/new; sync w; chmod 600 w/new/f; touch beside/g; mv beside/tree w; rm -r w/tree w/new; mkdir w/end");

      List<FileChange> live = changes(watch, "end");
      assertThat(lines(live))
          .containsExactly(
              "MODIFIED old/f",
              "MOVED old new",
              "ATTRIBUTES new/f",
              "CREATED tree",
              "DELETED tree/leaf",
              "DELETED tree",
              "DELETED new/f",
              "DELETED new",
              "CREATED end");
      try (TroupeWatch later = await(home.watch("/w", live.getFirst().cursor()))) {
        assertThat(changes(later, "end")).isEqualTo(live.subList(1, live.size()));
      }
      assertThatThrownBy(() -> await(home.watch("/w", "yesterday")))
          .hasMessageContaining("yesterday is not a cursor of this volume");

      ShellRunner.run(mount, "rmdir w/end w");

      assertThat(lines(changes(watch, ""))).containsExactly("DELETED end", "DELETED ");
      assertThatThrownBy(() -> await(watch.next())).hasMessageContaining("was removed");
    }
  }

  @Test
  void watchSubcommandReportsChanges() throws IOException {
    Path directory = Files.createDirectory(mount.resolve("verb"));
    try (TroupeProcess watch =
        TroupeProcess.start(
            "Watching",
            List.of("watch", directory.toString(), "--json", "--node", volume().address()))) {

      Files.createFile(volume().first().resolve("verb/new"));

      TestConditionPoller.holds("it tells", LIMIT, () -> watch.output().contains("\"cursor\""));
      assertThat(watch.output())
          .contains("\"kind\":\"created\"", "\"path\":\"" + directory + "/new\"");
    }
  }

  @Test
  void serverSideCopyBypassesTheMount() throws IOException {
    ShellRunner.run(mount, "head -c 40000001 /dev/urandom >large");
    long before = volume().process(mount).bytesWritten();

    ShellRunner.run(mount, "cp --reflink=auto large copy");

    assertThat(volume().process(mount).bytesWritten() - before)
        .as("given to the kernel")
        .isLessThan(4 << 20);
    assertThat(Files.mismatch(mount.resolve("large"), mount.resolve("copy"))).isEqualTo(-1);
  }

  @Test
  void aHardMountWaitsBeyondItsTimeoutAndLetsReadersBeKilled() throws IOException {
    TroupeProcess cluster = volume().process(volume().first());
    Path directory = Files.createDirectory(mount.resolve("hard"));
    cluster.freeze();
    Process change;
    try {
      change = new ProcessBuilder("mkdir", directory.resolve("waited").toString()).start();

      assertThat(
              ShellRunner.attempt(Path.of("/"), "timeout 3 stat " + mount.resolve("none")).status())
          .as("by timeout(1)")
          .isEqualTo(124);
      assertThat(change.isAlive()).isTrue();
    } finally {
      cluster.resume();
    }

    assertThat(change.onExit().thenApply(Process::exitValue)).succeedsWithin(LIMIT).isEqualTo(0);
  }

  @Test
  void partitionsAreWatchedTogetherAndTheirMountsAgree() throws IOException {
    try (TroupeClient client = volume().client()) {
      await(
          client.createVolume(
              "wide", new VolumePolicy(new StripingPolicy(1 << 20, 1), 0755, 0, 0), 1, 8));
      Path one = volume().mount("wide");
      Path other = volume().mount("wide");
      try (TroupeVolume wide = await(client.openVolume("wide"));
          TroupeWatch watch = await(wide.watch("/"))) {
        String each =
            "mkdir $d; test ! -e %1$s/$d/f; mv $last/f $d/f; test -e %1$s/$d/f; test ! -e %1$s/$last/f; rmdir $last; last=$d"
                .formatted(other);

        ShellRunner.run(
            one,
            "set -e; mkdir 0; : >0/f; last=0; for d in 1 2 3 4 5 6 7 8 9; do "
                + each
                + "; done; mkdir end");

        Set<String> names = new TreeSet<>();
        for (FileChange change : changes(watch, "end")) {
          change.from().ifPresent(from -> assertThat(names.remove(from)).as("%s", change).isTrue());
          boolean fits =
              change.kind() == FileChange.Kind.DELETED
                  ? names.remove(change.path())
                  : names.add(change.path());
          assertThat(fits).as("%s", change).isTrue();
        }
        assertThat(names).containsExactly("9", "9/f", "end");
      }
    }
  }
}
