/* The coverage flags share no page with other data. */
SECTIONS { __sancov_bools ALIGN(4096) : { *(__sancov_bools) . = ALIGN(4096); } } INSERT AFTER .data;
