package io.troupe.node.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.troupe.actors.errors.Done;
import io.troupe.fuse.takeover.MountProcessId;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import io.troupe.testkit.TestSizeSelector;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests that changes which a mount acknowledges locally reach other mounts, even if its process
 * crashes.
 */
@RequiresMount
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
final class MetadataWriteBackMountTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final List<String> NAMES = List.of("a", "b", "c", "d/a", "d/b", "s/a");

  private Optional<MultiMountFixture> volume = Optional.empty();
  private Path outside = Path.of("");
  private Path mount = Path.of("");
  private Path other = Path.of("");

  @BeforeAll
  void mount(@TempDir Path dir) throws IOException {
    MultiMountFixture shared = new MultiMountFixture(dir);
    volume = Optional.of(shared);
    outside = dir;
    other = shared.first();
    mount = shared.mount("home");
  }

  @AfterAll
  void unmount() {
    ShellRunner.Outcome unused = ShellRunner.attempt(outside, "timeout 20 umount " + mount);
    volume.ifPresent(MultiMountFixture::close);
  }

  /** Applies a random change and returns its outcome. */
  private static String change(Path in, long seed) {
    Random random = new Random(seed);
    Path one = in.resolve(NAMES.get(random.nextInt(NAMES.size())));
    Path two = in.resolve(NAMES.get(random.nextInt(NAMES.size())));
    try {
      switch (random.nextInt(9)) {
        case 0, 1 -> Files.write(one, new byte[random.nextInt(100)], StandardOpenOption.CREATE_NEW);
        case 2 -> Files.createLink(one, two);
        case 3 -> Files.createSymbolicLink(one, Path.of("/nowhere/" + seed));
        case 4 -> Files.move(one, two, StandardCopyOption.ATOMIC_MOVE);
        case 5 -> Files.setAttribute(one, "unix:mode", 0700 | random.nextInt(07777));
        case 6 -> Files.createDirectory(one);
        default -> Files.delete(one);
      }
      return "done";
    } catch (IOException e) {
      return e.getClass().getSimpleName();
    }
  }

  /** Reads the attributes of all names, avoiding a directory listing, which would query the MRC. */
  private static List<Map<String, Object>> statAll(Path in, String attributes) throws IOException {
    List<Map<String, Object>> found = new ArrayList<>();
    for (String name : Stream.concat(NAMES.stream(), Stream.of("d", "s")).toList()) {
      Path path = in.resolve(name);
      found.add(
          Files.exists(path, LinkOption.NOFOLLOW_LINKS)
              ? Files.readAttributes(path, "unix:" + attributes, LinkOption.NOFOLLOW_LINKS)
              : Map.of());
    }
    return found;
  }

  @Test
  void mountAndMrcAgreeWithALocalFileSystem() throws IOException {
    String exact = "ino,mode,nlink,uid,gid,size,lastModifiedTime,ctime";
    for (int round = 0; round < TestSizeSelector.of(3, 8); round++) {
      Path local = outside.resolve("same" + round);
      Path here = mount.resolve("same" + round);
      for (Path in : List.of(local, here)) {
        ShellRunner.run(
            outside, "mkdir -p %1$s/d %1$s/s && chgrp 77 %1$s/s && chmod g+s %1$s/s".formatted(in));
      }

      for (long seed : new Random(round).longs(300).toArray()) {
        assertThat(change(here, seed)).as("change %d", seed).isEqualTo(change(local, seed));
      }

      assertThat(statAll(here, exact)).isEqualTo(statAll(other.resolve("same" + round), exact));
      assertThat(statAll(here, "mode,nlink,gid")).isEqualTo(statAll(local, "mode,nlink,gid"));
    }
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.ATTR)
  void takeoverPreservesUnflushedChanges() throws IOException {
    assumeTrue(
        ShellRunner.attempt(mount, "getfattr -n user." + MountProcessId.ATTRIBUTE + " .").status()
            == 0,
        "needs Linux 6.9");
    int attempt = 1;
    while (!killWithUnflushedChanges(Files.createDirectory(mount.resolve("left" + attempt)))) {
      assertThat(attempt).as("attempts that outlasted the freeze").isLessThan(5);
      attempt++;
    }

    assertThat(ShellRunner.run(other, "ls left" + attempt + " | grep -v before"))
        .isEqualTo("second\n");
  }

  /**
   * Returns false if the cluster resumed before the kill. The freeze ends after three seconds,
   * because a create needs the cluster once the reserved inode numbers have expired.
   */
  private boolean killWithUnflushedChanges(Path in) throws IOException {
    MountProcessId before = MountProcessId.of(mount);
    ProcessHandle process = ProcessHandle.of(before.pid()).orElseThrow();
    TroupeProcess cluster = volume.orElseThrow().process(other);
    for (int i = 0; i < 12; i++) {
      Files.createFile(in.resolve("before" + i));
    }

    cluster.freeze();
    var thaw = new CompletableFuture<Done>().completeOnTimeout(Done.DONE, 3, TimeUnit.SECONDS);
    CompletableFuture<Void> resumed = thaw.thenRun(cluster::resume);
    try (FileChannel unlinked =
        FileChannel.open(
            in.resolve("nameless"),
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE)) {
      Files.delete(in.resolve("nameless"));
      Files.move(Files.createFile(in.resolve("first")), in.resolve("second"));
      if (thaw.isDone()) {
        return false;
      }
      process.destroyForcibly();
      boolean wasFrozen = thaw.complete(Done.DONE);

      unlinked.write(UTF_8.encode("open"));
      unlinked.force(true);
      assertThat(MountProcessId.of(mount)).isNotEqualTo(before);
      return wasFrozen;
    } finally {
      thaw.complete(Done.DONE);
      resumed.join();
    }
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.ATTR)
  void crashNeitherLosesNorDuplicatesChanges() throws IOException {
    assumeTrue(
        ShellRunner.attempt(mount, "getfattr -n user." + MountProcessId.ATTRIBUTE + " .").status()
            == 0,
        "needs Linux 6.9");
    Path in = Files.createDirectory(mount.resolve("busy"));
    AtomicInteger rounds = new AtomicInteger();
    AtomicBoolean stopRequested = new AtomicBoolean();
    FutureTask<Done> work =
        new FutureTask<>(
            () -> {
              for (; !stopRequested.get(); rounds.incrementAndGet()) {
                Path made =
                    Files.writeString(
                        in.resolve("new"), rounds + "\n", StandardOpenOption.CREATE_NEW);
                Files.move(Files.createLink(in.resolve("link"), made), in.resolve("f" + rounds));
                Files.delete(made);
              }
              return Done.DONE;
            });
    Thread.ofPlatform().daemon().start(work);

    for (int i = Integer.getInteger("kills", 1); i >= 0; i--) {
      int before = rounds.get();
      TestConditionPoller.holds(
          "the work gets on", LIMIT, () -> rounds.get() > before + 50 || work.isDone());
      if (i > 0) {
        ProcessHandle.of(MountProcessId.of(mount).pid()).orElseThrow().destroyForcibly();
      }
    }
    stopRequested.set(true);

    assertThat(work).succeedsWithin(LIMIT);
    assertThat(ShellRunner.run(other, "find busy -type f -links 1 | xargs cat | sort -n").lines())
        .isEqualTo(IntStream.range(0, rounds.get()).mapToObj(Integer::toString).toList());
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.ACL)
  void rootDirectoryAclIsEnforced() {
    String listCommand =
        "cd %s && setpriv --reuid 1234 --regid 1234 --clear-groups ls".formatted(mount);
    assertThat(ShellRunner.attempt(outside, listCommand).status()).isZero();

    ShellRunner.run(other, "setfacl -m u:1234:- .");
    assertThat(ShellRunner.attempt(outside, listCommand).status()).isNotZero();

    ShellRunner.run(other, "setfacl -b .");
    assertThat(ShellRunner.attempt(outside, listCommand).status()).isZero();
  }
}
