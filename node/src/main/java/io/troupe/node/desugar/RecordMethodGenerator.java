package io.troupe.node.desugar;

import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_boolean;
import static java.lang.constant.ConstantDescs.CD_int;

import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Label;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Generates a record's {@code equals} and {@code hashCode}, with the same results as {@link
 * java.lang.runtime.ObjectMethods}. Each component gets its own call site, and so its own profile.
 */
record RecordMethodGenerator(ClassDesc type, List<DirectMethodHandleDesc> getters) {
  /** The bootstrap arguments before the getters: the class and the names. */
  private static final int FIRST_GETTER = 2;

  /** The code of a static method that takes the record first; empty for {@code toString}. */
  static Optional<Consumer<CodeBuilder>> body(ClassDesc type, InvokeDynamicInstruction site) {
    RecordMethodGenerator methods =
        new RecordMethodGenerator(
            type,
            site.bootstrapArgs().stream()
                .skip(FIRST_GETTER)
                .map(DirectMethodHandleDesc.class::cast)
                .toList());
    return switch (site.name().stringValue()) {
      case "equals" -> Optional.of(methods::equalsBody);
      case "hashCode" -> Optional.of(methods::hashCodeBody);
      default -> Optional.empty();
    };
  }

  private void equalsBody(CodeBuilder code) {
    Label same = code.newLabel();
    Label different = code.newLabel();
    code.aload(0).aload(1).if_acmpeq(same);
    code.aload(1).instanceOf(type).ifeq(different);
    code.aload(1).checkcast(type).astore(1);
    getters.forEach(getter -> compare(code, getter, different));
    code.labelBinding(same).iconst_1().ireturn();
    code.labelBinding(different).iconst_0().ireturn();
  }

  private void compare(CodeBuilder code, DirectMethodHandleDesc getter, Label different) {
    ClassDesc component = getter.invocationType().returnType();
    load(load(code, 0, getter), 1, getter);
    if (component.isPrimitive()) {
      MethodTypeDesc compare = MethodTypeDesc.of(CD_int, component, component);
      code.invokestatic(BytecodeTypeConverter.wrapper(component), "compare", compare)
          .ifne(different);
      return;
    }
    Label same = code.newLabel();
    code.if_acmpeq(same);
    load(code, 0, getter).ifnull(different);
    load(load(code, 0, getter), 1, getter)
        .invokevirtual(CD_Object, "equals", MethodTypeDesc.of(CD_boolean, CD_Object))
        .ifeq(different)
        .labelBinding(same);
  }

  private void hashCodeBody(CodeBuilder code) {
    code.iconst_0();
    for (DirectMethodHandleDesc getter : getters) {
      ClassDesc component = getter.invocationType().returnType();
      load(code.bipush(31).imul(), 0, getter);
      if (component.isPrimitive()) {
        MethodTypeDesc hash = MethodTypeDesc.of(CD_int, component);
        code.invokestatic(BytecodeTypeConverter.wrapper(component), "hashCode", hash).iadd();
      } else {
        Label next = code.newLabel();
        load(code.ifnull(next), 0, getter)
            .invokevirtual(CD_Object, "hashCode", MethodTypeDesc.of(CD_int))
            .iadd()
            .labelBinding(next);
      }
    }
    code.ireturn();
  }

  private CodeBuilder load(CodeBuilder code, int slot, DirectMethodHandleDesc getter) {
    return code.aload(slot)
        .getfield(type, getter.methodName(), getter.invocationType().returnType());
  }
}
