#include "CPages.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char style[] = {
#embed "Pages/console.css" suffix(, 0)
};

static const unsigned char script[] = {
#embed "Pages/live.js" suffix(, 0)
};

const char *holdfast_console_style(void) { return (const char *)style; }
const char *holdfast_console_script(void) { return (const char *)script; }
