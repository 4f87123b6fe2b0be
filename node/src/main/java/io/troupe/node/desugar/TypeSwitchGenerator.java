package io.troupe.node.desugar;

import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Label;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDesc;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Generates the case selection of {@link java.lang.runtime.SwitchBootstraps#typeSwitch}. */
final class TypeSwitchGenerator {
  private TypeSwitchGenerator() {}

  /**
   * The code of a static method that takes the selector and the index of the first case to try.
   * Empty unless all cases are reference types.
   */
  static Optional<Consumer<CodeBuilder>> body(InvokeDynamicInstruction site) {
    List<ConstantDesc> cases = site.bootstrapArgs();
    boolean hasOnlyTypes =
        !site.typeSymbol().parameterType(0).isPrimitive()
            && cases.stream().allMatch(c -> c instanceof ClassDesc type && !type.isPrimitive());
    return hasOnlyTypes ? Optional.of(code -> select(code, cases)) : Optional.empty();
  }

  /** Returns -1 for null, and the number of cases if none matches. */
  private static void select(CodeBuilder code, List<ConstantDesc> cases) {
    Label notNull = code.newLabel();
    code.aload(0).ifnonnull(notNull).iconst_m1().ireturn().labelBinding(notNull);
    for (int i = 0; i < cases.size(); i++) {
      Label next = code.newLabel();
      code.aload(0).instanceOf((ClassDesc) cases.get(i)).ifeq(next);
      code.iload(1).loadConstant(i).if_icmpgt(next);
      code.loadConstant(i).ireturn().labelBinding(next);
    }
    code.loadConstant(cases.size()).ireturn();
  }
}
