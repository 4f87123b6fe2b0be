package io.troupe.node.released;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.MethodModel;
import java.lang.classfile.attribute.CodeAttribute;
import java.lang.classfile.attribute.InnerClassesAttribute;
import java.lang.reflect.AccessFlag;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.apache.pekko.annotation.InternalApi;

/**
 * Writes the public API to a jar without code. The API consists of the public classes of the Java
 * client, the engine, the journal plugins and the interfaces for plug-ins, and the value types in
 * their signatures. It excludes messages, a node's internal wiring and {@link InternalApi} methods.
 */
final class PublicApiExtractor {
  private static final Set<String> PACKAGES =
      Set.of(
          "io.troupe.actors.errors",
          "io.troupe.node.login",
          "io.troupe.gateway.client",
          "io.troupe.gateway.nio",
          "io.troupe.lsm",
          "io.troupe.lsm.pekko",
          "io.troupe.lsm.pekko.query");

  /** The roots of the policy API. The rest of their package is a node's wiring. */
  private static final Set<String> POLICIES =
      Set.of(
          "AuthorizationPolicy",
          "PlacementPolicy",
          "ReplicaSelectionPolicy",
          "FreeSpacePlacement",
          "LabelPlacement",
          "LocalFirstReplicaSelection");

  private static final Pattern CLASS = Pattern.compile("L(io/troupe/[\\w/$]+)");
  private static final Pattern VALUE =
      Pattern.compile(
          "io/troupe/(actors|lsm|gateway/(client|nio|watch)|node/login)/(?!.*Command|NodePlugins).*");

  private final ClassLoader classes;

  /** Each class without code, by its path in the jar. */
  private final TreeMap<String, byte[]> found = new TreeMap<>();

  private final Deque<String> pending = new ArrayDeque<>();
  private final Set<String> seen = new TreeSet<>();

  private PublicApiExtractor(ClassLoader classes) {
    this.classes = classes;
  }

  /**
   * Writes the jar.
   *
   * @param all the names of all classes, such as {@code io/troupe/lsm/Store}
   */
  static void write(ClassLoader classes, Set<String> all, Path jar) throws IOException {
    PublicApiExtractor api = new PublicApiExtractor(classes);
    for (String name : all) {
      int slash = name.lastIndexOf('/');
      if (PACKAGES.contains(name.substring(0, slash).replace('/', '.')) && !name.contains("$")) {
        api.enqueue(name);
      }
    }
    POLICIES.forEach(name -> api.enqueue("io/troupe/actors/policy/" + name));
    while (!api.pending.isEmpty()) {
      api.add(api.pending.remove());
    }
    try (OutputStream out = Files.newOutputStream(jar);
        ZipOutputStream zip = new ZipOutputStream(out)) {
      for (var e : api.found.entrySet()) {
        ZipEntry entry = new ZipEntry(e.getKey() + ".class");
        entry.setTime(0);
        zip.putNextEntry(entry);
        zip.write(e.getValue());
      }
    }
  }

  private void enqueue(String name) {
    if (VALUE.matcher(name).matches() && seen.add(name)) {
      pending.add(name);
    }
  }

  private void add(String name) throws IOException {
    byte[] bytes;
    try (InputStream in = classes.getResourceAsStream(name + ".class")) {
      if (in == null) {
        throw new IOException("no class " + name);
      }
      bytes = in.readAllBytes();
    }
    ClassModel model = ClassFile.of().parse(bytes);
    if (!isReachable(model)) {
      return;
    }
    model.superclass().ifPresent(s -> enqueue(s.asInternalName()));
    model.interfaces().forEach(i -> enqueue(i.asInternalName()));
    model.fields().stream()
        .filter(f -> isPublicOrProtected(f.flags().flags()))
        .forEach(f -> enqueueTypes(f.fieldType().stringValue(), f));
    model.methods().stream()
        .filter(PublicApiExtractor::isApi)
        .forEach(m -> enqueueTypes(m.methodType().stringValue(), m));
    for (var attribute : model.attributes()) {
      if (attribute instanceof InnerClassesAttribute inner) {
        inner.classes().stream()
            .filter(c -> isPublicOrProtected(c.flags()))
            .filter(c -> c.outerClass().isPresent())
            .filter(c -> c.outerClass().get().asInternalName().equals(name))
            .forEach(c -> enqueue(c.innerClass().asInternalName()));
      }
    }
    found.put(name, withoutCode(model));
  }

  private static boolean isApi(MethodModel method) {
    return isPublicOrProtected(method.flags().flags())
        && method.findAttribute(Attributes.runtimeInvisibleAnnotations()).stream()
            .flatMap(a -> a.annotations().stream())
            .noneMatch(a -> a.className().equalsString(InternalApi.class.descriptorString()));
  }

  private static boolean isReachable(ClassModel model) {
    return model.flags().has(AccessFlag.PUBLIC);
  }

  private static boolean isPublicOrProtected(Set<AccessFlag> flags) {
    return flags.contains(AccessFlag.PUBLIC) || flags.contains(AccessFlag.PROTECTED);
  }

  /** Prefers the generic signature, which unlike the descriptor includes type arguments. */
  private void enqueueTypes(String descriptor, AttributedElement element) {
    String types =
        element
            .findAttribute(Attributes.signature())
            .map(a -> a.signature().stringValue())
            .orElse(descriptor);
    Matcher m = CLASS.matcher(types);
    while (m.find()) {
      enqueue(m.group(1));
    }
  }

  private static byte[] withoutCode(ClassModel model) {
    return ClassFile.of()
        .transformClass(
            model,
            ClassTransform.dropping(e -> e instanceof MethodModel m && !isApi(m))
                .andThen(
                    ClassTransform.transformingMethods(
                        (builder, element) -> {
                          if (!(element instanceof CodeAttribute)) {
                            builder.with(element);
                          }
                        })));
  }
}
