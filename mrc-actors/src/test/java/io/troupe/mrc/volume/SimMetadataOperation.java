package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.XattrMode;
import io.troupe.mrc.VolumeCommandFixtures;
import io.troupe.mrc.history.SequentialModel;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * An operation of a simulated client in a volume's root: on directories, whose mode identifies
 * their creation, on one file's name and another's size, or on extended attributes. Each defines
 * its Volume command and its effect on a plain map. Replies are strings.
 */
sealed interface SimMetadataOperation {
  String DONE = "done";

  /** The client must retry, later or on another node. */
  String AGAIN = Errno.EAGAIN.name();

  /** The disk is full, and the operation had no effect. */
  String FULL = Errno.ENOSPC.name();

  /** Operations with different keys are independent. */
  String key();

  /** Returns the model's next state for this key, and the expected reply. */
  SequentialModel.Step<Map<String, Integer>, String> applyTo(Map<String, Integer> names);

  sealed interface Read extends SimMetadataOperation {
    VolumeCommand.Read command(Consumer<String> answer);
  }

  sealed interface Change extends SimMetadataOperation {
    VolumeCommand.Repeatable command(Consumer<String> answer);
  }

  SequentialModel<Map<String, Integer>, SimMetadataOperation, String> MODEL =
      new SequentialModel<>() {
        @Override
        public Map<String, Integer> initial() {
          return Map.of();
        }

        @Override
        public Step<Map<String, Integer>, String> apply(
            Map<String, Integer> state, SimMetadataOperation operation) {
          return operation.applyTo(state);
        }
      };

  // ---- directories

  /** Directory operations share one key, since some involve several names. */
  sealed interface DirectoryOperation extends SimMetadataOperation {
    @Override
    default String key() {
      return "tree";
    }
  }

  record Lookup(String name) implements DirectoryOperation, Read {
    @Override
    public VolumeCommand.Read command(Consumer<String> answer) {
      return new VolumeCommand.Lookup(
          FileId.ROOT_INODE, Name.of(name), text(answer, a -> tag(a.mode())));
    }

    @Override
    public SequentialModel.Step<Map<String, Integer>, String> applyTo(Map<String, Integer> names) {
      return same(names, names.containsKey(name) ? "" + names.get(name) : Errno.ENOENT.name());
    }
  }

  record ListAll() implements DirectoryOperation, Read {
    @Override
    public VolumeCommand.Read command(Consumer<String> answer) {
      return new VolumeCommand.ReadDirectory(
          FileId.ROOT_INODE,
          0,
          100,
          text(
              answer,
              page -> {
                Map<String, Integer> names = new TreeMap<>();
                for (DirectoryEntry e : page.entries()) {
                  if (e.attributes().isDirectory()) {
                    names.put(e.name().toString(), Integer.valueOf(tag(e.attributes().mode())));
                  }
                }
                return names.toString();
              }));
    }

    @Override
    public SequentialModel.Step<Map<String, Integer>, String> applyTo(Map<String, Integer> names) {
      return same(names, new TreeMap<>(names).toString());
    }
  }

  record Mkdir(String name, int tag) implements DirectoryOperation, Change {
    @Override
    public VolumeCommand.Change command(Consumer<String> answer) {
      return new VolumeCommand.MakeDirectory(
          FileId.ROOT_INODE,
          Name.of(name),
          tag,
          Caller.ROOT,
          text(made -> answer.accept(normalizeCreateReply(made)), a -> DONE));
    }

    @Override
    public SequentialModel.Step<Map<String, Integer>, String> applyTo(Map<String, Integer> names) {
      return names.containsKey(name)
          ? same(names, Errno.EEXIST.name())
          : changed(names, name, tag, DONE);
    }
  }

  record Rmdir(String name) implements DirectoryOperation, Change {
    @Override
    public VolumeCommand.Change command(Consumer<String> answer) {
      return new VolumeCommand.RemoveDirectory(
          FileId.ROOT_INODE, Name.of(name), text(answer, d -> DONE));
    }

    @Override
    public SequentialModel.Step<Map<String, Integer>, String> applyTo(Map<String, Integer> names) {
      return names.containsKey(name)
          ? without(names, name, DONE)
          : same(names, Errno.ENOENT.name());
    }
  }

  /** The two names must differ. */
  record Rename(String from, String to) implements DirectoryOperation, Change {
    @Override
    public VolumeCommand.Change command(Consumer<String> answer) {
      return new VolumeCommand.Rename(
          FileId.ROOT_INODE,
          Name.of(from),
          FileId.ROOT_INODE,
          Name.of(to),
          RenameMode.REPLACE,
          text(answer, d -> DONE));
    }

    @Override
    public SequentialModel.Step<Map<String, Integer>, String> applyTo(Map<String, Integer> names) {
      Integer moved = names.get(from);
      return moved == null
          ? same(names, Errno.ENOENT.name())
          : without(changed(names, to, moved, DONE).state(), from, DONE);
    }
  }

  // ---- extended attributes

  record GetXattr(String key) implements Read {
    @Override
    public VolumeCommand.Read command(Consumer<String> answer) {
      return new VolumeCommand.GetXattr(
          FileId.ROOT_INODE,
          Name.of(key),
          text(answer, value -> new String(value, StandardCharsets.US_ASCII)));
    }

    @Override
    public SequentialModel.Step<Map<String, Integer>, String> applyTo(Map<String, Integer> names) {
      return same(names, names.containsKey(key) ? "" + names.get(key) : Errno.ENODATA.name());
    }
  }

  record SetXattr(String key, int value) implements Change {
    @Override
    public VolumeCommand.Change command(Consumer<String> answer) {
      byte[] bytes = ("" + value).getBytes(StandardCharsets.US_ASCII);
      return new VolumeCommand.SetXattr(
          FileId.ROOT_INODE, Name.of(key), bytes, XattrMode.CREATE, text(answer, d -> DONE));
    }

    @Override
    public SequentialModel.Step<Map<String, Integer>, String> applyTo(Map<String, Integer> names) {
      return names.containsKey(key)
          ? same(names, Errno.EEXIST.name())
          : changed(names, key, value, DONE);
    }
  }

  record RemoveXattr(String key) implements Change {
    @Override
    public VolumeCommand.Change command(Consumer<String> answer) {
      return new VolumeCommand.RemoveXattr(
          FileId.ROOT_INODE, Name.of(key), text(answer, d -> DONE));
    }

    @Override
    public SequentialModel.Step<Map<String, Integer>, String> applyTo(Map<String, Integer> names) {
      return names.containsKey(key) ? without(names, key, DONE) : same(names, Errno.ENODATA.name());
    }
  }

  // ---- files

  /** Creates and opens the file. */
  record Create(ActorRef<SessionEvent> session, LongConsumer opened) implements Change {
    @Override
    public String key() {
      return "file";
    }

    @Override
    public VolumeCommand.Change command(Consumer<String> answer) {
      return new VolumeCommand.CreateFile(
          FileId.ROOT_INODE,
          ReplicatedPartitionSim.FILE,
          0644,
          Caller.ROOT,
          true,
          Optional.of(session),
          text(
              made -> answer.accept(normalizeCreateReply(made)),
              file -> {
                opened.accept(file.file().attributes().inode());
                return DONE;
              }));
    }

    @Override
    public SequentialModel.Step<Map<String, Integer>, String> applyTo(Map<String, Integer> names) {
      return names.isEmpty() ? changed(names, "f", 1, DONE) : same(names, Errno.EEXIST.name());
    }

    @Override
    public String toString() {
      return "Create";
    }
  }

  record Unlink() implements Change {
    @Override
    public String key() {
      return "file";
    }

    @Override
    public VolumeCommand.Change command(Consumer<String> answer) {
      return new VolumeCommand.Unlink(
          FileId.ROOT_INODE, ReplicatedPartitionSim.FILE, text(answer, d -> DONE));
    }

    @Override
    public SequentialModel.Step<Map<String, Integer>, String> applyTo(Map<String, Integer> names) {
      return names.isEmpty() ? same(names, Errno.ENOENT.name()) : without(names, "f", DONE);
    }
  }

  /** Truncates the permanent file. */
  record Truncate(int size) implements Change {
    @Override
    public String key() {
      return "size";
    }

    @Override
    public VolumeCommand.Repeatable command(Consumer<String> answer) {
      return VolumeCommandFixtures.beginTruncate(
          ReplicatedPartitionSim.PERMANENT_FILE,
          size,
          Optional.empty(),
          0,
          text(answer, d -> DONE));
    }

    @Override
    public SequentialModel.Step<Map<String, Integer>, String> applyTo(Map<String, Integer> names) {
      return changed(names, "size", size, DONE);
    }
  }

  record GetSize() implements Read {
    @Override
    public String key() {
      return "size";
    }

    @Override
    public VolumeCommand.Read command(Consumer<String> answer) {
      return new VolumeCommand.GetAttributes(
          ReplicatedPartitionSim.PERMANENT_FILE, text(answer, a -> "" + a.sizeBytes()));
    }

    @Override
    public SequentialModel.Step<Map<String, Integer>, String> applyTo(Map<String, Integer> names) {
      return same(names, "" + names.getOrDefault("size", 0));
    }
  }

  // ---- helpers

  private static String tag(int mode) {
    return "" + (mode & 07777);
  }

  /**
   * The root always exists, so ENOENT means that the inode was created and removed before a retry.
   */
  private static String normalizeCreateReply(String answer) {
    return answer.equals(Errno.ENOENT.name()) ? DONE : answer;
  }

  private static <T> ActorRef<Result<T>> text(
      Consumer<String> answer, Function<? super T, String> ok) {
    return SimActorRefs.to(
        result ->
            answer.accept(
                switch (result) {
                  case Result.Ok<T>(T value) -> ok.apply(value);
                  case Result.Failed<T> f -> f.errno().name();
                }));
  }

  private static SequentialModel.Step<Map<String, Integer>, String> same(
      Map<String, Integer> names, String answer) {
    return new SequentialModel.Step<>(names, answer);
  }

  private static SequentialModel.Step<Map<String, Integer>, String> changed(
      Map<String, Integer> names, String name, int value, String answer) {
    Map<String, Integer> next = new TreeMap<>(names);
    next.put(name, value);
    return new SequentialModel.Step<>(next, answer);
  }

  private static SequentialModel.Step<Map<String, Integer>, String> without(
      Map<String, Integer> names, String name, String answer) {
    Map<String, Integer> next = new TreeMap<>(names);
    next.remove(name);
    return new SequentialModel.Step<>(next, answer);
  }
}
