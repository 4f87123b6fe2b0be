package io.troupe.node.it;

import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Marks a test that mounts a volume. It is skipped without root or {@code /dev/fuse}. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@RequiresTestPrerequisite({TestPrerequisite.ROOT, TestPrerequisite.FUSE_DEVICE})
@interface RequiresMount {}
