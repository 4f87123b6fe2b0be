package io.troupe.node.desugar;

import static java.lang.classfile.ClassFile.ACC_INTERFACE;
import static java.lang.classfile.ClassFile.ACC_PRIVATE;
import static java.lang.classfile.ClassFile.ACC_STATIC;
import static java.lang.classfile.ClassFile.ACC_SYNTHETIC;

import java.lang.classfile.Attributes;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.TableSwitchInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Replaces the {@code invokedynamic} instructions of one class, each with a call of a static method
 * that has the same type. An instruction of any other form is left to the JVM.
 */
final class InvokeDynamicRewriter {
  private record AddedMethod(String name, MethodTypeDesc type, Consumer<CodeBuilder> body) {}

  private final ClassModel model;
  private final ClassDesc self;
  private final Function<ClassDesc, Optional<ClassModel>> classes;
  private final List<LambdaClassGenerator> lambdas = new ArrayList<>();
  private final List<AddedMethod> methods = new ArrayList<>();

  /** Creates a rewriter, which looks up the owners of lambda bodies in {@code classes}. */
  InvokeDynamicRewriter(ClassModel model, Function<ClassDesc, Optional<ClassModel>> classes) {
    this.classes = classes;
    this.model = model;
    this.self = model.thisClass().asSymbol();
  }

  /** Returns the new class file; empty if there is nothing to replace. */
  Optional<byte[]> rewrite(ClassFile format) {
    if (model.constantPool().bootstrapMethodCount() == 0) {
      return Optional.empty();
    }
    byte[] rewritten =
        format.transformClass(
            model,
            ClassTransform.transformingMethodBodies(InvokeDynamicRewriter::needsRewrite, this::copy)
                .andThen(ClassTransform.endHandler(this::addMethods)));
    return lambdas.isEmpty() && methods.isEmpty() ? Optional.empty() : Optional.of(rewritten);
  }

  /** The classes that the rewritten code refers to. */
  List<LambdaClassGenerator> lambdas() {
    return lambdas;
  }

  private static boolean needsRewrite(MethodModel method) {
    List<CodeElement> code = method.code().map(CodeModel::elementList).orElse(List.of());
    return !method.methodName().equalsString("$deserializeLambda$")
        && code.stream().anyMatch(InvokeDynamicInstruction.class::isInstance)
        && code.stream().noneMatch(InvokeDynamicRewriter::isUnreadable);
  }

  /** The class-file API of JDK 25 reads beyond the end of such a table. */
  private static boolean isUnreadable(CodeElement element) {
    return element instanceof TableSwitchInstruction table
        && table.highValue() == Integer.MAX_VALUE;
  }

  private void copy(CodeBuilder code, CodeElement element) {
    if (!(element instanceof InvokeDynamicInstruction call && replace(code, call))) {
      code.with(element);
    }
  }

  private boolean replace(CodeBuilder code, InvokeDynamicInstruction call) {
    DirectMethodHandleDesc bootstrap = call.bootstrapMethod();
    return switch (bootstrap.owner().displayName() + "." + bootstrap.methodName()) {
      case "LambdaMetafactory.metafactory", "LambdaMetafactory.altMetafactory" ->
          replaceLambda(code, call);
      case "ObjectMethods.bootstrap" ->
          callAdded(code, call, RecordMethodGenerator.body(self, call));
      case "SwitchBootstraps.typeSwitch" -> callAdded(code, call, TypeSwitchGenerator.body(call));
      default -> false;
    };
  }

  private boolean replaceLambda(CodeBuilder code, InvokeDynamicInstruction call) {
    boolean hasNest = model.majorVersion() >= ClassFile.JAVA_11_VERSION;
    if (!LambdaClassGenerator.canReplace(call) || (!hasNest && !callsPublicMethod(call))) {
      return false;
    }
    ClassDesc nestHost =
        model.findAttribute(Attributes.nestHost()).map(a -> a.nestHost().asSymbol()).orElse(self);
    ClassDesc name =
        ClassDesc.ofInternalName(model.thisClass().asInternalName() + "$$Lambda" + lambdas.size());
    lambdas.add(
        new LambdaClassGenerator(name, hasNest ? Optional.of(nestHost) : Optional.empty(), call));
    code.invokestatic(name, LambdaClassGenerator.FACTORY, call.typeSymbol());
    return true;
  }

  /**
   * True for the lambdas of Scala, whose class files are too old for nests. The Scala compiler may
   * inline a call site into another class, so the body can have another owner.
   */
  private boolean callsPublicMethod(InvokeDynamicInstruction call) {
    DirectMethodHandleDesc target = (DirectMethodHandleDesc) call.bootstrapArgs().get(1);
    return classes.apply(target.owner()).stream()
        .filter(owner -> owner.flags().has(AccessFlag.PUBLIC) || target.owner().equals(self))
        .flatMap(owner -> owner.methods().stream())
        .anyMatch(
            m ->
                m.methodName().equalsString(target.methodName())
                    && m.methodType().equalsString(target.lookupDescriptor())
                    && m.flags().has(AccessFlag.PUBLIC));
  }

  private boolean callAdded(
      CodeBuilder code, InvokeDynamicInstruction call, Optional<Consumer<CodeBuilder>> body) {
    if (body.isEmpty()) {
      return false;
    }
    String name = call.name().stringValue() + "$" + methods.size();
    methods.add(new AddedMethod(name, call.typeSymbol(), body.get()));
    code.invokestatic(
        self, name, call.typeSymbol(), (model.flags().flagsMask() & ACC_INTERFACE) != 0);
    return true;
  }

  private void addMethods(ClassBuilder builder) {
    for (AddedMethod method : methods) {
      builder.withMethodBody(
          method.name(), method.type(), ACC_PRIVATE | ACC_STATIC | ACC_SYNTHETIC, method.body());
    }
  }
}
