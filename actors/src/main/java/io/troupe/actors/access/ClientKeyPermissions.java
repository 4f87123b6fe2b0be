package io.troupe.actors.access;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The permissions of a client key. The certificate stores them as text:
 *
 * <pre>
 *   rw|ro [volume:UUID:ROOT:LABEL] [users:MAP groups:MAP] [login]
 * </pre>
 *
 * @param place empty for all volumes
 * @param users empty if the client may act as any user
 * @param isLogin whether the key was issued by a login. Such a key is not renewed, because the
 *     user's credentials may no longer be valid
 */
public record ClientKeyPermissions(
    boolean writes, Optional<Place> place, Optional<Users> users, boolean isLogin) {
  /** Permits all client operations and subcommands. */
  public static final ClientKeyPermissions ALL =
      new ClientKeyPermissions(true, Optional.empty(), Optional.empty(), false);

  private static final Pattern SYNTAX =
      Pattern.compile(
          "(rw|ro)(?: volume:([0-9a-f-]{36}):(-?[0-9]{1,19}):([A-Za-z0-9%*._-]*))?(?: users:([0-9:/-]+) groups:([0-9:/-]+))?( login)?");

  /**
   * A volume, or a subtree of it.
   *
   * @param root the directory that the client sees as the root
   * @param label the volume name and path when the key was issued, for display
   */
  public record Place(VolumeId volume, long root, String label) {
    /** A certificate has to fit into a handshake. */
    private static final int MAX_LABEL_LENGTH = 200;

    /** Creates a scope whose label is the name, truncated to fit into a certificate. */
    public static Place called(String name, VolumeId volume, long root) {
      return new Place(volume, root, name.substring(0, Math.min(name.length(), MAX_LABEL_LENGTH)));
    }
  }

  /** The users and groups that the client may act as. */
  public record Users(UidGidMap uids, UidGidMap gids) {}

  /** Whether MRCs and OSDs must authorize the access to each file. */
  public boolean isLimited() {
    return !writes || place.isPresent() || users.isPresent();
  }

  /** Whether every inode of the key's volumes is reachable and readable. */
  public boolean seesAll() {
    return root() == FileId.ROOT_INODE && users.map(u -> u.uids().reaches(0)).orElse(true);
  }

  /** Maps a client uid to the cluster uid. */
  public OptionalInt userInCluster(OptionalInt uid) {
    return uid.isEmpty() || users.isEmpty()
        ? uid
        : OptionalInt.of(users.get().uids().toCluster(uid.getAsInt()));
  }

  public boolean has(VolumeId volume) {
    return place.map(p -> p.volume().equals(volume)).orElse(true);
  }

  /** Returns the inode that the client sees as the volume's root. */
  public long root() {
    return place.map(Place::root).orElse(FileId.ROOT_INODE);
  }

  public String words() {
    return (writes ? "rw" : "ro")
        + place
            .map(
                p ->
                    " volume:"
                        + p.volume()
                        + ":"
                        + p.root()
                        + ":"
                        + URLEncoder.encode(p.label(), StandardCharsets.UTF_8).replace("+", "%20"))
            .orElse("")
        + users.map(u -> " users:" + u.uids() + " groups:" + u.gids()).orElse("")
        + (isLogin ? " login" : "");
  }

  /**
   * Parses the output of {@link #words}; throws {@link IllegalArgumentException} for other text.
   */
  public static ClientKeyPermissions parse(String encoded) {
    Matcher m = SYNTAX.matcher(encoded);
    if (!m.matches()) {
      throw new IllegalArgumentException(
          "the key has restrictions that this release does not support");
    }
    return new ClientKeyPermissions(
        m.group(1).equals("rw"),
        Optional.ofNullable(m.group(2))
            .map(
                id ->
                    new Place(
                        VolumeId.of(id),
                        Long.parseLong(m.group(3)),
                        URLDecoder.decode(m.group(4), StandardCharsets.UTF_8))),
        Optional.ofNullable(m.group(5))
            .map(uids -> new Users(UidGidMap.parse(uids), UidGidMap.parse(m.group(6)))),
        m.group(7) != null);
  }

  @Override
  public String toString() {
    return place.map(Place::label).orElse("all volumes")
        + (writes ? ", rw" : ", ro")
        + users
            .map(
                u ->
                    u.uids().equals(UidGidMap.WITHOUT_ROOT)
                        ? ", without root"
                        : ", users " + u.uids().toString().replace('/', ',').replace(':', '='))
            .orElse("");
  }
}
