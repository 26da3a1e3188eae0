# The first argument is the file through which the test counts rounds and stops them: see
# ../application.ts.

def another_round(is_counted = true)
  File.open(ARGV[0], File::WRONLY | File::APPEND) { |file| file.write(is_counted ? "." : "") }
  true
rescue Errno::ENOENT
  false
end
