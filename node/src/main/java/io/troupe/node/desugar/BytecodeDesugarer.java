package io.troupe.node.desugar;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.attribute.NestMembersAttribute;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.constant.ClassDesc;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Rewrites the classes of Troupe, Pekko, Scala and picocli in a jar, and its settings, in place.
 */
public final class BytecodeDesugarer {
  private static final List<String> DEFAULT_SETTINGS =
      List.of("reference.conf", "application.conf", "io/troupe/gateway/client/application.conf");

  private BytecodeDesugarer() {}

  /** Takes the path of the jar, which must also be on the class path. */
  public static void main(String[] args) throws IOException {
    try (FileSystem jar = FileSystems.newFileSystem(Path.of(args[0]))) {
      Map<String, byte[]> classes = new TreeMap<>();
      for (String root : List.of("io/troupe", "org/apache/pekko", "scala", "picocli")) {
        try (Stream<Path> files = Files.walk(jar.getPath(root))) {
          for (Path file : files.filter(f -> f.toString().endsWith(".class")).toList()) {
            classes.put(file.toString(), Files.readAllBytes(file));
          }
        }
      }
      for (Map.Entry<String, byte[]> changed : rewrite(classes).entrySet()) {
        Files.write(jar.getPath(changed.getKey()), changed.getValue());
      }
      for (String name : DEFAULT_SETTINGS) {
        Path defaults = jar.getPath(name);
        Files.writeString(defaults, withoutComments(Files.readString(defaults)));
      }
    }
  }

  /**
   * Removes the comment lines, which are four fifths of the HOCON that every process parses at its
   * start. Fails the build if that would change a setting.
   */
  static String withoutComments(String hocon) {
    String shortened =
        hocon
            .lines()
            .map(String::strip)
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .collect(Collectors.joining("\n", "", "\n"));
    if (!ConfigFactory.parseString(shortened).equals(ConfigFactory.parseString(hocon))) {
      throw new IllegalStateException("a default setting is a string with several lines");
    }
    return shortened;
  }

  /**
   * Returns the changed and the new class files.
   *
   * @param classes class files by path, with the nest host of each
   */
  static Map<String, byte[]> rewrite(Map<String, byte[]> classes) {
    ClassFile format =
        ClassFile.of(
            ClassFile.ClassHierarchyResolverOption.of(
                ClassHierarchyResolver.ofResourceParsing(BytecodeDesugarer.class.getClassLoader())
                    .cached()));
    Map<String, byte[]> changed = new TreeMap<>();
    Map<String, List<ClassDesc>> newNestMembers = new HashMap<>();
    classes.forEach(
        (path, bytes) -> {
          ClassModel model = format.parse(bytes);
          if (model.majorVersion() < ClassFile.JAVA_6_VERSION) {
            changed.put(path, withStackMaps(format, model));
            return;
          }
          InvokeDynamicRewriter rewriter =
              new InvokeDynamicRewriter(
                  model, type -> Optional.ofNullable(classes.get(pathOf(type))).map(format::parse));
          rewriter.rewrite(format).ifPresent(rewritten -> changed.put(path, rewritten));
          RecordFactoryGenerator.rewrite(format, format.parse(changed.getOrDefault(path, bytes)))
              .ifPresent(rewritten -> changed.put(path, rewritten));
          for (LambdaClassGenerator lambda : rewriter.lambdas()) {
            changed.put(pathOf(lambda.name()), lambda.build(format));
            lambda
                .nestHost()
                .ifPresent(
                    host ->
                        newNestMembers
                            .computeIfAbsent(pathOf(host), _ -> new ArrayList<>())
                            .add(lambda.name()));
          }
        });
    newNestMembers.forEach(
        (path, members) -> {
          byte[] host = Objects.requireNonNull(changed.getOrDefault(path, classes.get(path)), path);
          changed.put(path, withNestMembers(format, format.parse(host), members));
        });
    return changed;
  }

  /** The AOT cache omits classes from before Java 6, and every class that extends one. */
  private static byte[] withStackMaps(ClassFile format, ClassModel old) {
    ClassTransform newer =
        ClassTransform.endHandler(builder -> builder.withVersion(ClassFile.JAVA_7_VERSION, 0));
    // With a shared pool, unchanged code would be copied without stack maps.
    byte[] upgraded =
        format
            .withOptions(ClassFile.ConstantPoolSharingOption.NEW_POOL)
            .transformClass(
                old,
                ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL).andThen(newer));
    List<VerifyError> errors = format.verify(upgraded);
    if (!errors.isEmpty()) {
      throw new IllegalStateException(
          "cannot upgrade " + old.thisClass().asInternalName(), errors.getFirst());
    }
    return upgraded;
  }

  /** A lambda's class calls a private method, so it has to be in that method's nest. */
  private static byte[] withNestMembers(ClassFile format, ClassModel host, List<ClassDesc> more) {
    Stream<ClassDesc> known =
        host.findAttribute(Attributes.nestMembers()).stream()
            .flatMap(members -> members.nestMembers().stream())
            .map(ClassEntry::asSymbol);
    NestMembersAttribute all =
        NestMembersAttribute.ofSymbols(Stream.concat(known, more.stream()).toList());
    return format.transformClass(
        host,
        ClassTransform.dropping(NestMembersAttribute.class::isInstance)
            .andThen(ClassTransform.endHandler(builder -> builder.with(all))));
  }

  private static String pathOf(ClassDesc type) {
    String descriptor = type.descriptorString();
    return descriptor.substring(1, descriptor.length() - 1) + ".class";
  }
}
