package io.troupe.node.desugar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.serialization.RecordFactory;
import java.io.IOException;
import java.io.InputStream;
import java.io.Serializable;
import java.lang.classfile.ClassFile;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import scala.Function1;
import scala.Function2;
import scala.Tuple2;

final class BytecodeDesugarerTest {
  private final Map<String, byte[]> classes = new HashMap<>();

  BytecodeDesugarerTest() throws IOException {
    for (Class<?> member : DesugarSamples.class.getNestMembers()) {
      add(member);
    }
    classes.putAll(BytecodeDesugarer.rewrite(classes));
  }

  private void add(Class<?> type) throws IOException {
    String path = pathOf(type.getName());
    try (InputStream in = type.getClassLoader().getResourceAsStream(path)) {
      classes.put(path, Objects.requireNonNull(in).readAllBytes());
    }
  }

  /** Prefers the rewritten classes to the originals. */
  private ClassLoader rewritten() {
    return new ClassLoader(getClass().getClassLoader()) {
      @Override
      protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        byte[] bytes = classes.get(pathOf(name));
        return bytes == null || findLoadedClass(name) != null
            ? super.loadClass(name, resolve)
            : defineClass(name, bytes, 0, bytes.length);
      }
    };
  }

  private static String pathOf(String className) {
    return className.replace('.', '/') + ".class";
  }

  private static Stream<String> dynamicCallsIn(byte[] classFile) {
    return ClassFile.of().parse(classFile).methods().stream()
        .filter(method -> !method.methodName().equalsString("$deserializeLambda$"))
        .flatMap(method -> method.code().stream())
        .flatMap(code -> code.elementStream())
        .filter(InvokeDynamicInstruction.class::isInstance)
        .map(call -> ((InvokeDynamicInstruction) call).name().stringValue());
  }

  @Test
  void removesCommentLinesButKeepsHashSignsInValues() {
    String hocon = "# about a\na {\n  # about b\n\n  b = \"#1\"\n}\n";

    assertThat(BytecodeDesugarer.withoutComments(hocon)).isEqualTo("a {\nb = \"#1\"\n}\n");
  }

  @Test
  void refusesToChangeAStringWithSeveralLines() {
    assertThatThrownBy(() -> BytecodeDesugarer.withoutComments("a = \"\"\"x\n# y\nz\"\"\""))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void rewrittenClassesComputeWhatTheJvmComputes() throws ReflectiveOperationException {
    Object samples =
        rewritten().loadClass(DesugarSamples.class.getName()).getConstructor().newInstance();

    assertThat(((Supplier<?>) samples).get()).isEqualTo(new DesugarSamples().get());
  }

  @Test
  void onlyCallsThatBuildTextStayDynamic() {
    Stream<String> left = classes.values().stream().flatMap(BytecodeDesugarerTest::dynamicCallsIn);

    assertThat(left).isSubsetOf("toString", "makeConcatWithConstants");
  }

  @Test
  void aRecordBecomesItsOwnFactoryAndKeepsItsInterfaces() throws Throwable {
    Class<?> type = rewritten().loadClass(DesugarSamples.class.getName() + "$Checked");

    RecordFactory factory = RecordFactory.of(type);

    assertThat(factory).isInstanceOf(type).isInstanceOf(Serializable.class);
    assertThat(factory.newRecord(new Object[] {"a"})).hasToString("Checked[name=a]");
  }

  @Test
  void replacesALambdaThatScalaInlinedFromAnotherClass()
      throws IOException, ClassNotFoundException {
    String inliner = "org.apache.pekko.actor.typed.internal.Supervisor$";
    add(Class.forName(inliner));
    add(Class.forName("org.apache.pekko.actor.typed.internal.InterceptorImpl$"));

    classes.putAll(BytecodeDesugarer.rewrite(classes));

    assertThat(dynamicCallsIn(Objects.requireNonNull(classes.get(pathOf(inliner))))).isEmpty();
  }

  @Test
  void aSecondPassChangesNothing() {
    assertThat(BytecodeDesugarer.rewrite(classes)).isEmpty();
  }

  @Test
  void aScalaLambdaWorksWithoutANest() throws IOException, ReflectiveOperationException {
    add(Function2.class);
    Map<String, byte[]> changed = BytecodeDesugarer.rewrite(classes);
    classes.putAll(changed);
    Class<?> type = rewritten().loadClass(Function2.class.getName());
    Object join =
        Proxy.newProxyInstance(
            type.getClassLoader(), new Class<?>[] {type}, (_, _, arguments) -> List.of(arguments));

    Object tupled = type.getMethod("tupled$", type).invoke(null, join);

    assertThat(changed).containsKey(pathOf(tupled.getClass().getName()));
    assertThat(tupled).isInstanceOf(Serializable.class);
    assertThat(Function1.class.getMethod("apply", Object.class).invoke(tupled, new Tuple2<>(1, 2)))
        .isEqualTo(List.of(1, 2));
  }

  @Test
  void aClassOfJava5BecomesAValidOneOfJava7() throws IOException {
    add(CommandLine.class);

    byte[] upgraded =
        Objects.requireNonNull(
            BytecodeDesugarer.rewrite(classes).get(pathOf(CommandLine.class.getName())));

    assertThat(ClassFile.of().parse(upgraded).majorVersion()).isEqualTo(ClassFile.JAVA_7_VERSION);
    assertThat(ClassFile.of().verify(upgraded)).isEmpty();
  }
}
