package io.troupe.node.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.policy.AuthorizationPolicy;
import io.troupe.actors.policy.PlacementPolicy;
import io.troupe.actors.policy.ReplicaSelectionPolicy;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.node.login.Authentication;
import io.troupe.node.login.UserMapping;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.AccessModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChange;
import japicmp.model.JApiCompatibilityChangeType;
import japicmp.model.JApiParameter;
import java.io.File;
import java.io.IOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the public API is source- and binary-compatible with earlier versions.
 *
 * <p>The recorded jars contain no code. The test writes this version's jar to {@code
 * target/api.jar}, to be recorded at release.
 */
class ApiCompatibilityTest {
  private static final Path RECORDED = Path.of("src/test/resources/released");
  private static final Path CURRENT = Path.of("target/api.jar");

  /** Changes that are allowed, because only Troupe implements the interfaces. */
  private static final Set<JApiCompatibilityChangeType> FOR_IMPLEMENTERS =
      Set.of(
          JApiCompatibilityChangeType.METHOD_ADDED_TO_INTERFACE,
          JApiCompatibilityChangeType.METHOD_ABSTRACT_ADDED_IN_SUPERCLASS,
          JApiCompatibilityChangeType.METHOD_ABSTRACT_ADDED_IN_IMPLEMENTED_INTERFACE);

  /** Records that have gained components since release 0.2. This set must not grow. */
  private static final Set<String> KNOWN_PATTERN_BREAKS =
      Set.of("MemberStatus", "OsdSet", "ServiceRecord", "StreamEndpoint");

  @TempDir Path dir;

  @Test
  void releasedApiIsPreserved() throws IOException {
    PublicApiExtractor.write(getClass().getClassLoader(), ownClasses(), CURRENT);
    List<Path> earlier = new ArrayList<>();
    try (Stream<Path> versions = Files.list(RECORDED)) {
      versions.map(v -> v.resolve("api.jar")).filter(Files::exists).forEach(earlier::add);
    }

    assertThat(earlier).isNotEmpty();
    for (Path e : earlier) {
      assertThat(incompatibilities(e, CURRENT)).as("%s", e).isEmpty();
    }
  }

  /** A new component breaks record patterns, which japicmp does not report. */
  @Test
  void recordsKeepTheirComponents() throws IOException, ClassNotFoundException {
    assertThat(recordsWithOtherComponents("5c46062e")).isEqualTo(KNOWN_PATTERN_BREAKS);
    assertThat(recordsWithOtherComponents("fc4fa70c")).isEmpty();
  }

  /**
   * A record that a public signature exposes can never grow again, so none may get there by
   * accident.
   */
  @Test
  void everyPublicRecordIsFrozen() throws IOException {
    PublicApiExtractor.write(getClass().getClassLoader(), ownClasses(), CURRENT);

    assertThat(components(CURRENT))
        .as(
            "public records; add fields to internal ones, and mark methods that expose those @InternalApi")
        .containsExactlyInAnyOrderEntriesOf(components(RECORDED.resolve("fc4fa70c/api.jar")));
  }

  private Set<String> recordsWithOtherComponents(String release)
      throws IOException, ClassNotFoundException {
    Set<String> changed = new TreeSet<>();
    for (var released : components(RECORDED.resolve(release + "/api.jar")).entrySet()) {
      Class<?> now = Class.forName(released.getKey(), false, getClass().getClassLoader());
      if (released.getValue().size() != now.getRecordComponents().length) {
        changed.add(now.getSimpleName());
      }
    }
    return changed;
  }

  /** Returns the component names of each record in a jar. */
  private static Map<String, List<String>> components(Path api) throws IOException {
    Map<String, List<String>> records = new TreeMap<>();
    try (FileSystem jar = FileSystems.newFileSystem(api)) {
      Set<String> names = new TreeSet<>();
      collect(jar.getPath("/"), names);
      for (String name : names) {
        ClassFile.of()
            .parse(jar.getPath(name + ".class"))
            .findAttribute(Attributes.record())
            .map(r -> r.components().stream().map(c -> c.name().stringValue()).toList())
            .ifPresent(components -> records.put(name.replace('/', '.'), components));
      }
    }
    return records;
  }

  @Test
  void aPolicyWithDefaultReplicasStillEqualsOneWithOneReplica() {
    VolumePolicy unchosen = new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);
    VolumePolicy one = unchosen.withReplicas(1);

    assertThat(unchosen).isEqualTo(one).hasSameHashCodeAs(one).hasToString(one.toString());
    assertThat(unchosen.with(VolumeFeature.AUDIT, true).hasDefaultReplicas()).isTrue();
    assertThat(one.hasDefaultReplicas()).isFalse();
  }

  /**
   * Users implement these interfaces, so the exceptions of {@link #FOR_IMPLEMENTERS} do not apply.
   */
  @Test
  void pluginInterfacesGainNoAbstractMethods() {
    Map<Class<?>, List<String>> released =
        Map.of(
            Authentication.class,
            List.of("name", "open"),
            Authentication.Check.class,
            List.of("of"),
            UserMapping.class,
            List.of("name", "open"),
            UserMapping.Accounts.class,
            List.of("of"),
            AuthorizationPolicy.class,
            List.of("name", "permits"),
            PlacementPolicy.class,
            List.of("name", "weigh"),
            ReplicaSelectionPolicy.class,
            List.of("name", "select"));

    released.forEach(
        (type, names) ->
            assertThat(type.getMethods())
                .filteredOn(method -> Modifier.isAbstract(method.getModifiers()))
                .extracting(Method::getName)
                .containsExactlyInAnyOrderElementsOf(names));
  }

  @Test
  void detectsARemovedClass() throws IOException {
    PublicApiExtractor.write(getClass().getClassLoader(), ownClasses(), CURRENT);
    Path less = Files.copy(CURRENT, dir.resolve("less.jar"));
    try (FileSystem jar = FileSystems.newFileSystem(less)) {
      Files.delete(jar.getPath("io/troupe/gateway/client/TroupeFile.class"));
    }

    assertThat(incompatibilities(CURRENT, less)).anyMatch(b -> b.contains("TroupeFile"));
  }

  private static List<String> incompatibilities(Path before, Path after) {
    JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
    options.setAccessModifier(AccessModifier.PROTECTED);
    options.getIgnoreMissingClasses().setIgnoreAllMissingClasses(true);
    List<String> broken = new ArrayList<>();
    for (JApiClass c :
        new JarArchiveComparator(options)
            .compare(
                new JApiCmpArchive(before.toFile(), "before"),
                new JApiCmpArchive(after.toFile(), "after"))) {
      collectBreaks(c.getFullyQualifiedName(), c, broken);
      c.getMethods()
          .forEach(m -> collectBreaks(c.getFullyQualifiedName() + "#" + m.getName(), m, broken));
      c.getConstructors()
          .forEach(m -> collectBreaks(c.getFullyQualifiedName() + parameters(m), m, broken));
      c.getFields()
          .forEach(f -> collectBreaks(c.getFullyQualifiedName() + "." + f.getName(), f, broken));
    }
    return broken;
  }

  private static String parameters(JApiBehavior method) {
    return method.getParameters().stream()
        .map(JApiParameter::getType)
        .collect(Collectors.joining(", ", "(", ")"));
  }

  private static void collectBreaks(String what, JApiCompatibility compared, List<String> broken) {
    for (JApiCompatibilityChange change : compared.getCompatibilityChanges()) {
      if (!FOR_IMPLEMENTERS.contains(change.getType())
          && !(change.isBinaryCompatible() && change.isSourceCompatible())) {
        broken.add(what + ": " + change.getType());
      }
    }
  }

  /** Returns the class names of all modules, from both directories and jars. */
  private static Set<String> ownClasses() throws IOException {
    Set<String> names = new TreeSet<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      Path path = Path.of(entry);
      if (path.endsWith("test-classes") && !Files.exists(path.resolve("io/troupe/node"))) {
        continue; // another module's tests
      }
      if (Files.isDirectory(path)) {
        collect(path, names);
      } else if (path.getFileName().toString().startsWith("troupe-")) {
        try (FileSystem jar = FileSystems.newFileSystem(path)) {
          collect(jar.getPath("/"), names);
        }
      }
    }
    return names;
  }

  private static void collect(Path root, Set<String> names) throws IOException {
    Path ours = root.resolve("io/troupe");
    if (Files.isDirectory(ours)) {
      try (Stream<Path> files = Files.walk(ours)) {
        files
            .map(f -> root.relativize(f).toString())
            .filter(f -> f.endsWith(".class"))
            .forEach(f -> names.add(f.substring(0, f.length() - ".class".length())));
      }
    }
  }
}
