package io.troupe.node.cli.output;

import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValueFactory;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.volume.VolumeFeature;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** Renders the output of {@code --json}. */
public final class JsonOutput {
  private JsonOutput() {}

  public static String of(Object plain) {
    return ConfigValueFactory.fromAnyRef(plain).render(ConfigRenderOptions.concise());
  }

  /**
   * Adds a path made by {@link FileNameTextEncoding#decode}. Strict JSON parsers accept only valid
   * Unicode, so a path that is not UTF-8 gets replacement characters, and a second field has its
   * exact form.
   */
  public static void putPath(Map<String, Object> object, String key, String path) {
    String valid = FileNameTextEncoding.replaceInvalid(path);
    object.put(key, valid);
    if (!valid.equals(path)) {
      object.put(key + "Escaped", FileNameTextEncoding.escape(path));
    }
  }

  /**
   * Adds {@code replicas}, which is always a number of copies, and {@code code} if there is one.
   */
  public static void putRedundancy(Map<String, Object> object, Redundancy redundancy) {
    object.put("replicas", redundancy.copies());
    redundancy.code().ifPresent(code -> object.put("code", code.toString()));
  }

  public static Map<String, Object> volume(RegisteredVolume v) {
    Map<String, Object> all = new LinkedHashMap<>(baseFields(v));
    v.policy()
        .durability()
        .ifPresent(d -> all.put("durability", d.name().toLowerCase(Locale.ROOT)));
    all.put("replicas", v.policy().replicas());
    all.put("audit", v.policy().features().contains(VolumeFeature.AUDIT));
    return all;
  }

  private static Map<String, Object> baseFields(RegisteredVolume v) {
    return Map.of(
        "name", v.name(),
        "id", v.id().toString(),
        "state", v.state().name().toLowerCase(Locale.ROOT),
        "objectSizeBytes", v.policy().striping().objectSizeBytes(),
        "width", v.policy().striping().width(),
        "partitions",
            v.partitions().stream()
                .map(p -> p.members().stream().map(NodeId::toString).toList())
                .toList(),
        "mrcs", v.members().stream().map(NodeId::toString).toList());
  }

  public static Map<String, Object> service(RegisteredNode s) {
    Map<String, Object> all = new LinkedHashMap<>(baseFields(s));
    all.put("damagedObjects", s.record().damagedObjects());
    s.record().storageFault().ifPresent(fault -> all.put("storageFault", fault));
    s.record()
        .build()
        .ifPresent(
            b -> {
              all.put("version", b.version());
              all.put("protocol", b.protocol());
              all.put("started", b.started().toString());
            });
    return all;
  }

  private static Map<String, Object> baseFields(RegisteredNode s) {
    return Map.of(
        "node", s.record().node().toString(),
        "roles", s.record().roles().stream().map(Role::label).toList(),
        "address", s.record().address(),
        "online", s.online(),
        "capacityBytes", s.record().capacityBytes(),
        "freeBytes", s.record().freeBytes());
  }
}
