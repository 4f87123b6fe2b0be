package io.troupe.sharding.directory;

import io.troupe.actors.id.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The DIR's members, as a DIR node stores them on disk.
 *
 * <pre>
 *   1 formed|agreed uuid,uuid,uuid
 * </pre>
 *
 * @param nodes sorted; includes this node only if it is a bootstrap member or already participates
 * @param formed true if the DIR exists and these were recently its members; false if they will
 *     bootstrap it once all have stored this list
 */
record DirServiceMemberList(List<NodeId> nodes, boolean formed) {
  private static final String VERSION = "1";

  DirServiceMemberList {
    nodes = nodes.stream().distinct().sorted(Comparator.comparing(NodeId::toString)).toList();
  }

  /** The list for an existing DIR on the given nodes, without this node. */
  static DirServiceMemberList formedWithout(List<NodeId> nodes, NodeId self) {
    return new DirServiceMemberList(nodes.stream().filter(n -> !n.equals(self)).toList(), true);
  }

  byte[] encode() {
    return String.join(
            " ",
            VERSION,
            formed ? "formed" : "agreed",
            nodes.stream().map(NodeId::toString).collect(Collectors.joining(",")))
        .getBytes(StandardCharsets.UTF_8);
  }

  /** Parses the output of {@link #encode}, or throws {@link IllegalArgumentException}. */
  static DirServiceMemberList decode(byte[] bytes) {
    String text = new String(bytes, StandardCharsets.UTF_8);
    List<String> parts = Stream.of(text.split(" ", -1)).toList();
    boolean known =
        parts.size() == 3
            && parts.getFirst().equals(VERSION)
            && List.of("formed", "agreed").contains(parts.get(1));
    if (!known) {
      throw new IllegalArgumentException("invalid DIR member list: " + text);
    }
    return new DirServiceMemberList(
        Stream.of(parts.get(2).split(",", -1)).map(NodeId::of).toList(),
        parts.get(1).equals("formed"));
  }
}
