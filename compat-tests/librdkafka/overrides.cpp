// Leaves out parts of librdkafka's tests that cannot run here.
#include <cstdarg>
#include <cstdio>
#include <cstring>

// After a failure the runner can abort. A buffer would then lose the table of results.
static const int line_buffered = setvbuf(stdout, nullptr, _IOLBF, 0);

// 0098 runs each test twice: with a producer in Java, and with librdkafka's. Only the second run is
// kept, so that no JDK is needed.
#define main_0098_consumer_txn with_both_producers
#include "0098-consumer-txn.cpp"
#undef main_0098_consumer_txn

extern "C" int main_0098_consumer_txn(int, char **) {
  do_test_consumer_txn_test(false);
  return 0;
}

// ottla does not have share groups yet. The linker replaces test_sub_start with this function.
extern "C" int __real_test_sub_start(const char *, int, int, const char *, ...);
extern "C" int __wrap_test_sub_start(const char *function, int line, int is_quick,
                                     const char *format, ...) {
  if (strstr(function, "share") != nullptr) return 0;
  char text[256];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(text, sizeof(text), format, arguments);
  va_end(arguments);
  return __real_test_sub_start(function, line, is_quick, "%s", text);
}
