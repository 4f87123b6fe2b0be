package io.troupe.node.it;

import io.troupe.testkit.Prerequisite;
import io.troupe.testkit.Requires;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Marks a test that mounts a volume. It is skipped without root or {@code /dev/fuse}. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Requires({Prerequisite.ROOT, Prerequisite.FUSE_DEVICE})
@interface RequiresMount {}
